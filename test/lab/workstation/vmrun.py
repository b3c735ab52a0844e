#!/usr/bin/env python3
"""Stands for vmrun, and under the name vmware for "vmware -v". QEMU runs the VMs. See docs/lab.md.

VMRUN_MACHINE names the machine; by default that is its host name. These settings of a .vmx are our own:
lab.tools = "TRUE" gives it VMware Tools, and lab.hangs = "TRUE" keeps its "vmrun start" from ever returning.
With lab.tools = "unnoticed" they shut down any guest but are called installed, and with "stopped" they are only installed.
lab.keepsSnapshots = "TRUE" makes deleteSnapshot fail after a while.
The verb "monitor X COMMAND" is ours too: with it, tests write to a disk as its guest would.
"""
import base64, glob, hashlib, json, os, re, socket, subprocess, sys, time

name = os.environ.get('VMRUN_MACHINE') or socket.gethostname()
digest = lambda text: hashlib.md5(text.encode()).digest()
machine = base64.b64encode(digest(name)).decode()
run = '/tmp/vmware-%d-%s' % (os.getuid(), name)


def fail(text):
    print('Error: ' + text)
    sys.exit(255)


def load(path):
    lines = open(path, encoding='utf-8') if os.path.exists(path) else []
    return dict(found.groups() for found in map(re.compile(r'(\S+) = "(.*)"').match, lines) if found)


def save(path, settings):
    with open(path + '~', 'w', encoding='utf-8') as file:
        file.writelines('%s = "%s"\n' % setting for setting in settings.items())
    os.rename(path + '~', path)


def is_alive(pid):
    try:
        return b'vmware-vmx' in open('/proc/%s/cmdline' % pid, 'rb').read()
    except OSError:
        return False


def running():
    entries = [json.load(open(path)) for path in glob.glob(run + '/*.json')]
    return [entry['vmx'] for entry in entries if is_alive(entry['pid'])]


def spaced(raw):
    return '-'.join(' '.join('%02x' % byte for byte in half) for half in (raw[:8], raw[8:]))


class Vm:
    def __init__(self, path):
        if not os.path.isfile(path):
            fail('Cannot open VM: %s, The virtual machine cannot be found' % path)
        self.path, self.stem = path, os.path.basename(path)[:-4]
        self.own = run + '/' + digest(path).hex()
        self.settings, self.is_on = load(path), path in running()
        os.chdir(os.path.dirname(path))
        self.disks = {key[:-9]: file for key, file in self.settings.items() if key.endswith('.fileName') and file.endswith('.vmdk')}

    def must_be_on(self):
        if not self.is_on:
            fail('The virtual machine is not powered on: ' + self.path)

    def must_be_free(self):
        """As fileLockPrimitive.c: only the machine that has made a lock can tell that it is stale."""
        for file in [self.path, *self.disks.values()]:
            for member in glob.glob(glob.escape(file) + '.lck/M*.lck'):
                owner, pid = open(member).read().split(' ')[:2]
                if owner != machine or is_alive(pid.split('-')[0]):
                    fail('Unknown error')
                os.unlink(member)

    def lock(self, file, pid):
        os.makedirs(file + '.lck', exist_ok=True)
        with open('%s.lck/M%05d.lck' % (file, pid % 65536), 'w') as member:
            member.write(('%s %d-1(vmware-vmx) 1 X [ lc=1' % (machine, pid)).ljust(512, '\0'))

    def unlock(self, pid, pattern='*'):
        for member in glob.glob('%s.lck/M%05d.lck' % (pattern, pid % 65536)):
            os.unlink(member)
            if not os.listdir(os.path.dirname(member)):
                os.rmdir(os.path.dirname(member))

    def qmp(self, command, **arguments):
        with socket.socket(socket.AF_UNIX) as connection:
            connection.connect(self.own + '.qmp')
            stream = connection.makefile('rw')
            for request in [{'execute': 'qmp_capabilities'}, {'execute': command, 'arguments': arguments}]:
                print(json.dumps(request), file=stream, flush=True)
                answer = next((one for one in map(json.loads, stream) if 'return' in one or 'error' in one), {'return': None})
        return answer['return'] if 'return' in answer else fail(answer['error']['desc'])

    def pid(self):
        return json.load(open(self.own + '.json'))['pid']

    def start(self, how):
        if how != 'nogui':
            fail('Cannot launch the UI because no display server is present in the current environment')
        if self.is_on:
            return
        self.must_be_free()
        location, settings = spaced(digest(name + self.path)), self.settings
        # Nobody answers "moved or copied?", so the default does.
        is_copy = settings.get('uuid.location', location) != location and settings.get('uuid.action') != 'keep'
        if is_copy or 'uuid.bios' not in settings:
            settings['uuid.bios'] = location
        save(self.path, {**settings, 'uuid.location': location, 'cleanShutdown': 'FALSE'})
        os.makedirs(run, exist_ok=True)
        # It keeps the output of this process, as the real one does.
        process = subprocess.Popen([sys.executable, os.path.realpath(__file__), 'vmware-vmx', self.path])
        while self.path not in running():
            if process.poll() is not None:
                fail('The operation was canceled')
            time.sleep(0.05)
        while settings.get('lab.hangs') == 'TRUE' and process.poll() is None:
            time.sleep(1)

    def serve(self):
        pid = os.getpid()
        for file in [self.path, *self.disks.values()]:
            self.lock(file, pid)
        argv = ['qemu-system-x86_64', '-machine', 'q35,accel=tcg', '-nodefaults', '-display', 'none', '-device', 'VGA',
                '-m', self.settings.get('memSize', '32'), '-qmp', 'unix:%s.qmp,server=on,wait=off' % self.own, '-qmp', 'stdio']
        for index, (slot, file) in enumerate(self.disks.items()):
            # QEMU's own locks would keep a second copy away where Workstation's do not.
            drive = 'if=none,id=%s,format=vmdk,file.locking=off,file.filename=%s' % (slot.replace(':', '-'), file.replace(',', ',,'))
            head = open(file, 'rb').read(4096)
            for extent in range(0 if head.startswith(b'KDMV') else head.count(b'\nRW ')):
                drive += ',extents.%d.locking=off' % extent
            argv += ['-drive', drive, '-device', 'ide-hd,bus=ide.%d,drive=%s' % (index, slot.replace(':', '-'))]
        qemu = subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        if qemu.stdout.readline():
            json.dump({'vmx': self.path, 'pid': pid}, open(self.own + '.new', 'w'))
            os.rename(self.own + '.new', self.own + '.json')
        qemu.stdout.read()
        qemu.wait()
        # From memory: it keeps only the changes that it has made itself.
        disks = {key: value for key, value in load(self.path).items() if key.endswith('.fileName')}
        save(self.path, {**self.settings, **disks, 'cleanShutdown': 'TRUE'})
        self.unlock(pid)

    def stop(self, how):
        self.must_be_on()
        if how == 'soft' and not self.tools_work():
            fail('The VMware Tools are not running in the virtual machine: ' + self.path)
        self.qmp('system_powerdown' if how == 'soft' and self.settings['lab.tools'] == 'TRUE' else 'quit')
        while self.path in running():
            time.sleep(0.05)

    def checkToolsState(self):
        tools = self.settings.get('lab.tools', 'FALSE')
        print('unknown' if tools == 'FALSE' else 'running' if self.is_on and tools == 'TRUE' else 'installed')

    def tools_work(self):
        return self.is_on and self.settings.get('lab.tools') in ['TRUE', 'unnoticed']

    def readVariable(self, kind, key):
        print('192.0.2.7' if (kind, key) == ('guestVar', 'ip') and self.tools_work() else '')

    def monitor(self, command):
        print(self.qmp('human-monitor-command', **{'command-line': command}), end='')

    def relink(self, slot, file):
        if self.is_on:
            self.lock(file, self.pid())
        self.settings[slot + '.fileName'] = file
        save(self.path, self.settings)

    def snapshot(self, title):
        if not self.is_on:
            self.must_be_free()
        listed = load(self.stem + '.vmsd')
        index, uid = int(listed.get('snapshot.numSnapshots', 0)), int(listed.get('snapshot.lastUID', 0)) + 1
        frozen = {slot: file for slot, file in self.disks.items() if 'independent' not in self.settings.get(slot + '.mode', '')}
        is_physical = any(re.search(rb'createType="\w+Device"', open(file, 'rb').read(4096)) for file in self.disks.values())
        if is_physical or (self.is_on and len(frozen) < len(self.disks)):
            fail('The operation is not supported')
        entry = {'uid': uid, 'filename': '%s-Snapshot%d.vmsn' % (self.stem, uid), 'displayName': title, 'numDisks': len(frozen)}
        if self.is_on:
            self.qmp('stop')
            open(entry['filename'][:-4] + 'vmem', 'w').truncate(int(self.settings.get('memSize', 32)) << 20)
        for number, (slot, file) in enumerate(frozen.items()):
            entry.update({'disk%d.fileName' % number: file, 'disk%d.node' % number: slot})
            delta = '%s-%06d.vmdk' % (re.sub(r'(-\d{6})?\.vmdk$', '', file), uid)
            subprocess.check_call(['qemu-img', 'create', '-q', '-f', 'vmdk', '-b', file, '-F', 'vmdk', delta])
            if self.is_on:
                # QEMU's lock on this delta would prevent the next snapshot.
                unlocked = 'json:' + json.dumps({'file': {'driver': 'file', 'filename': delta, 'locking': 'off'}})
                self.qmp('blockdev-snapshot-sync', device=slot.replace(':', '-'), format='vmdk', mode='existing', **{'snapshot-file': unlocked})
            self.relink(slot, delta)
        if self.is_on:
            self.qmp('cont')
        listed.update({'snapshot%d.%s' % (index, key): value for key, value in entry.items()})
        save(self.stem + '.vmsd', {**listed, 'snapshot.lastUID': uid, 'snapshot.current': uid, 'snapshot.numSnapshots': index + 1})

    def deleteSnapshot(self, title):
        if self.settings.get('lab.keepsSnapshots') == 'TRUE':
            time.sleep(1.5)
            fail('There is not enough space on the file system for the selected operation')
        if not self.is_on:
            self.must_be_free()
        listed = load(self.stem + '.vmsd')
        index = int(listed.get('snapshot.numSnapshots', 0)) - 1
        key = 'snapshot%d.' % index
        if listed.get(key + 'displayName') != title:
            fail('A snapshot with the name does not exist, or is not the last')
        for number in range(int(listed[key + 'numDisks'])):
            slot, file = listed['%sdisk%d.node' % (key, number)], listed['%sdisk%d.fileName' % (key, number)]
            if self.is_on:
                self.commit(slot.replace(':', '-'), file)
                self.unlock(self.pid(), glob.escape(self.disks[slot]))
            else:
                subprocess.check_call(['qemu-img', 'commit', '-q', self.disks[slot]])
            self.relink(slot, file)
            os.unlink(self.disks[slot])
        for memory in glob.glob(glob.escape(listed[key + 'filename'][:-4]) + 'vmem'):
            os.unlink(memory)
        # The entry stays, beyond the count.
        save(self.stem + '.vmsd', {**listed, 'snapshot.numSnapshots': index})

    def commit(self, device, base):
        self.qmp('block-commit', device=device, base=base)
        for wanted in [True, False]:
            while any(job['ready'] for job in self.qmp('query-block-jobs')) != wanted:
                time.sleep(0.05)
            if wanted:
                self.qmp('block-job-complete', device=device)


given = sys.argv[1:]
if os.path.basename(sys.argv[0]) == 'vmware' and given == ['-v']:
    print('VMware Workstation 17.6.2 build-24409262')
elif given[:1] == ['vmware-vmx']:
    Vm(given[1]).serve()
elif given == ['-T', 'ws', 'list']:
    paths = running()
    print('\n'.join(['Total running VMs: %d' % len(paths), *paths]))
elif given[:2] == ['-T', 'ws'] and given[2] in ['start', 'stop', 'checkToolsState', 'readVariable', 'snapshot', 'deleteSnapshot', 'monitor']:
    getattr(Vm(given[3]), given[2])(*given[4:])
else:
    fail('Unrecognized command: ' + ' '.join(given))
