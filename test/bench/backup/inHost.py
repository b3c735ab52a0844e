"""What the benchmark of backups does inside its host: inHost.py FUNCTION, with its arguments as JSON on standard input.

virtnbdbackup brings Python and its libvirt module.
"""
import ctypes, glob, json, os, random, resource, subprocess, sys, tempfile, threading, time

PIECE = 4096
PR_SET_CHILD_SUBREAPER = 36


def change(vm, disk, places, count):
    """Writes random data to `count` of the first `places` pieces through QEMU, as the guest would."""
    import libvirt, libvirt_qemu

    domain = libvirt.open('qemu:///system').lookupByName(vm)

    def io(command):
        line = f'qemu-io -d /machine/peripheral/virtio-disk{disk}/virtio-backend "{command}"'
        said = libvirt_qemu.qemuMonitorCommand(domain, line, libvirt_qemu.VIR_DOMAIN_QEMU_MONITOR_COMMAND_HMP)
        if said.strip():
            sys.exit(f'QEMU did not write: {said}')

    with tempfile.NamedTemporaryFile(dir='/run', buffering=0) as data:
        os.chmod(data.name, 0o644)
        for place in random.sample(range(places), count):
            os.pwrite(data.fileno(), os.urandom(PIECE), 0)
            io(f'write -q -s {data.name} {place * PIECE} {PIECE}')
    io('flush')


def hypervisor_cpu():
    ticks = 0
    for path in ['/run/libvirtd.pid', *glob.glob('/run/libvirt/qemu/*.pid')]:
        # That is libvirtd again.
        if path.endswith('/driver.pid') or not os.path.exists(path):
            continue
        fields = open(f'/proc/{int(open(path).read())}/stat').read().rsplit(')', 1)[1].split()
        ticks += sum(map(int, fields[11:15]))
    return ticks / os.sysconf('SC_CLK_TCK')


def flush_below(folder):
    for parent, _, names in os.walk(folder):
        for name in [*names, '.']:
            file = os.open(os.path.join(parent, name), os.O_RDONLY)
            os.fsync(file)
            os.close(file)


def result_of(child, order):
    """As the agent does it: the input stays open, and the line with the result ends the work."""
    print(json.dumps(order), file=child.stdin, flush=True)
    for line in child.stdout:
        said = json.loads(line)
        if 'result' in said:
            return said['result']
        if 'error' in said:
            sys.exit(line)
    sys.exit('The work ended without a result.')


def reap():
    end = time.monotonic() + 5
    try:
        while time.monotonic() < end:
            if os.waitpid(-1, os.WNOHANG)[0] == 0:
                time.sleep(0.01)
    except ChildProcessError:
        pass


def watch_zstd(child, peaks):
    """A vault's zstd runs in a process of its own, whose memory counts too. In KiB."""
    while child.returncode is None:
        try:
            for pid in open(f'/proc/{child.pid}/task/{child.pid}/children').read().split():
                if 'libzstd' in open(f'/proc/{pid}/cmdline').read():
                    peaks.append(int(open(f'/proc/{pid}/status').read().split('VmHWM:')[1].split()[0]))
        except (OSError, IndexError):
            pass
        time.sleep(0.1)


def timed(argv, order=None, flush=None):
    """Times either an `order` for `vmcl backup work`, or a command and the `flush` of the folder that it wrote to."""
    # Processes that outlive their parent count too.
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    result, beside = None, 0
    before, start = hypervisor_cpu(), time.monotonic()
    if order is None:
        subprocess.run(argv, stdout=sys.stderr, check=True)
        flush_below(flush)
        seconds = time.monotonic() - start
    else:
        with subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as child:
            zstd = []
            if 'vault' in json.dumps(order):
                threading.Thread(target=watch_zstd, args=(child, zstd), daemon=True).start()
            result = result_of(child, order)
            seconds = time.monotonic() - start
            beside = max(zstd, default=0)
    reap()
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    cpu = used.ru_utime + used.ru_stime + hypervisor_cpu() - before
    return {'seconds': seconds, 'cpu': cpu, 'mb': (used.ru_maxrss + beside) * 1024 / 1e6, 'result': result}


print(json.dumps({'change': change, 'timed': timed}[sys.argv[1]](**json.load(sys.stdin))))
