"""What the benchmark `year` does inside its host: year.py PART, with its arguments as JSON on standard input."""
import glob, hashlib, json, os, random, shutil, sqlite3, statistics, subprocess, sys, threading, time

import libvirt, libvirt_qemu

MIB, PIECE, DAY_MS = 2**20, 4096, 86_400_000
# The unit in which the guest writes new files, deletes old ones and trims.
RUN = 256 * 1024
WORK, MOUNT = '/var/lib/libvirt/images/year', '/srv/year'


def sh(script):
    return subprocess.run(['bash', '-ec', script], check=True, stdout=subprocess.PIPE, text=True).stdout


def runs_of(path):
    with open(path, 'rb') as file:
        while run := file.read(RUN):
            yield run


def make_real_image(path, data_mib):
    """ext4 with programs, libraries and documents of this host, and a database of an eighth of the size."""
    tree = f'{WORK}/tree'
    os.makedirs(tree)
    files = sorted(each for each in glob.glob('/usr/**', recursive=True) if os.path.isfile(each) and not os.path.islink(each))
    rng, left = random.Random(1), data_mib * MIB * 7 // 8
    rng.shuffle(files)
    for number, each in enumerate(files):
        size = os.path.getsize(each)
        if size <= min(left, data_mib * MIB // 16):
            shutil.copyfile(each, f'{tree}/{number}')
            left -= -(-size // PIECE) * PIECE
    words = [os.path.basename(each) for each in files[:5000]]
    with sqlite3.connect(f'{tree}/orders.db') as base:
        base.execute('create table orders (id integer primary key, token text, amount real, note text)')
        for _ in range(data_mib * MIB // 8 // 200):
            row = (rng.randbytes(16).hex(), rng.random() * 1000, ' '.join(rng.choices(words, k=8)))
            base.execute('insert into orders values (null, ?, ?, ?)', row)
    sh(f'mke2fs -q -t ext4 -b {PIECE} -N {len(files)} -d {tree} {path} {2 * data_mib}M; rm -r {tree}')


class Guest:
    """A paused VM. Its changes are written through QEMU, and it remembers a hash of each run of its disk."""

    def __init__(self, name, image, disk_format):
        self.name, self.rng, self.source = name, random.Random(2), open(image, 'rb')
        self.mirror = os.open(shutil.copyfile(image, f'{WORK}/{name}.mirror'), os.O_RDWR)
        self.hashes = [hashlib.sha1(run).digest() for run in runs_of(image)]
        empty = hashlib.sha1(bytes(RUN)).digest()
        self.used = [at for at, each in enumerate(self.hashes) if each != empty]
        self.free = [at for at, each in enumerate(self.hashes) if each == empty]
        self.first_used, self.deleted, self.owed = list(self.used), [], 0
        self.data = sum(any(run[at:at + PIECE]) for run in runs_of(image) for at in range(0, RUN, PIECE)) * PIECE
        self.is_random = False
        sh(f'qemu-img convert -f raw -O {disk_format} {image} {WORK}/{name}.img')
        self.domain = libvirt.open('qemu:///system').defineXML(f"""<domain type='qemu'><name>{name}</name>
          <memory unit='MiB'>64</memory><os><type arch='x86_64' machine='pc'>hvm</type></os><devices>
          <disk type='file' device='disk'><driver name='qemu' type='{disk_format}' discard='unmap'/>
          <source file='{WORK}/{name}.img'/><target dev='vda' bus='virtio'/></disk></devices></domain>""")
        self.domain.createWithFlags(libvirt.VIR_DOMAIN_START_PAUSED)

    def io(self, command):
        line = f'qemu-io -d /machine/peripheral/virtio-disk0/virtio-backend "{command}"'
        said = libvirt_qemu.qemuMonitorCommand(self.domain, line, libvirt_qemu.VIR_DOMAIN_QEMU_MONITOR_COMMAND_HMP)
        if said.strip():
            sys.exit(f'QEMU did not write: {said}')

    def content(self, length):
        """New data is of the same kind as the first, but never in its place."""
        if self.is_random:
            return self.rng.randbytes(length)
        at = self.rng.choice(self.first_used) * RUN + self.rng.randrange(RUN // length) * length
        return self.rng.randbytes(16) + os.pread(self.source.fileno(), length - 16, at + 16)

    def write(self, offset, data):
        with open('/run/year-data', 'wb') as file:
            file.write(data)
        self.io(f'write -q -s /run/year-data {offset} {len(data)}')
        os.pwrite(self.mirror, data, offset)

    def live_a_day(self, day):
        """Changes 1 % of the data: half in scattered pieces, half in new files that replace old ones."""
        touched = set()
        for _ in range(round(self.data * 0.005 / PIECE)):
            run = self.rng.choice(self.used)
            self.write(run * RUN + self.rng.randrange(RUN // PIECE) * PIECE, self.content(PIECE))
            touched.add(run)
        self.owed += self.data * 0.005
        while self.owed >= RUN:
            self.owed -= RUN
            run = self.free.pop(0)
            self.write(run * RUN, self.content(RUN))
            touched.add(run)
            self.deleted.append(self.used.pop(self.rng.randrange(len(self.used))))
            self.used.append(run)
        if day % 7 == 0:
            for run in self.deleted:
                os.pwrite(self.mirror, bytes(RUN), run * RUN)
            touched.update(self.deleted)
            self.free, self.deleted = self.free + self.deleted, []
            # As fstrim does, it discards all free space, also what it has discarded before.
            for start, end in joined(self.free):
                self.io(f'discard -q {start * RUN} {(end - start) * RUN}')
        self.io('flush')
        for run in touched:
            self.hashes[run] = hashlib.sha1(os.pread(self.mirror, RUN, run * RUN)).digest()

    def remove(self):
        self.domain.destroy()
        os.remove(f'{WORK}/{self.name}.img')
        os.remove(f'{WORK}/{self.name}.mirror')


def joined(numbers):
    ranges = []
    for number in sorted(numbers):
        if ranges and ranges[-1][1] == number:
            ranges[-1][1] += 1
        else:
            ranges.append([number, number + 1])
    return ranges


def used_bytes():
    found = os.statvfs(MOUNT)
    return (found.f_blocks - found.f_bfree) * found.f_frsize


class Nights:
    """The backups of one guest to an empty ext4, which has `room` bytes free if that is given."""

    def __init__(self, given, guest, room=None):
        self.program, self.guest, self.day = given['program'], guest, 0
        self.folder = f'{MOUNT}/repository'
        self.where = {'folder': self.folder, 'vm': guest.domain.UUIDString()}
        self.sums, self.reads, self.missed = {}, [], 0
        sh(f'mkdir -p {MOUNT}; umount -q {MOUNT} || true; mke2fs -Fq -t ext4 -m 0 {given["device"]}; mount -t ext4 {given["device"]} {MOUNT}')
        if room is not None:
            sh(f'fallocate -l {shutil.disk_usage(MOUNT).free - room} {MOUNT}/ballast')
        self.before, self.peak = used_bytes(), 0
        sh(f'node {self.program} backup init {self.folder}')

    def work(self, name, params):
        """As the agent does it, with a clock that is `day` days ahead. The host's own clock stays as it is."""
        argv = ['node', '--require', f'{WORK}/clock.cjs', self.program, 'backup', 'work', name]
        env = {**os.environ, 'AHEAD_MS': str(self.day * DAY_MS)}
        with subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=env) as child:
            print(json.dumps({'name': name, 'params': {**self.where, **params}}), file=child.stdin, flush=True)
            for line in child.stdout:
                said = json.loads(line)
                if 'result' in said:
                    return said['result']
                if 'error' in said:
                    print(f'day {self.day}, {name}: {said["error"]["message"]}', file=sys.stderr)
                    break
        return None

    def night(self, retention):
        if self.day > 0:
            self.guest.live_a_day(self.day)
        over = threading.Event()
        watcher = threading.Thread(target=self.watch_space, args=(over,))
        watcher.start()
        result = self.work('back-up', {'limit': 0, 'reserve': 100, 'retention': retention})
        over.set()
        watcher.join()
        if result is None:
            self.missed += 1
        else:
            self.sums[result['point']['name']] = hashlib.sha1(b''.join(self.guest.hashes)).digest()
            self.reads.append(result['read'] + result.get('checked', 0))
            if 'notDeleted' in result:
                print(f'day {self.day}: {result["notDeleted"]}', file=sys.stderr)
        self.day += 1

    def watch_space(self, over):
        while True:
            is_last = over.wait(0.005)
            self.peak = max(self.peak, used_bytes() - self.before)
            if is_last:
                return

    def restore(self, point, folder=None):
        """Returns the seconds that it took, and whether the disk is what the guest had then."""
        into = f'{WORK}/restored'
        os.mkdir(into)
        start = time.monotonic()
        result = self.work('restore', {'folder': folder or self.folder, 'point': point, 'to': {'kind': 'images', 'folder': into, 'format': 'raw'}})
        seconds = time.monotonic() - start
        is_right = result is not None and sum_of(result['disks'][0]) == self.sums[point]
        shutil.rmtree(into)
        # A point that is restored stays for a week, which would keep more than the retention does.
        sh(f'rm -f {self.folder}/*/{point}/keep')
        return seconds, is_right

    def restore_seconds(self, first_folder):
        """Medians for the first point, which that repository holds, and the last. They take turns, so both meet the same load."""
        first, *_, last = self.sums
        pairs = [(self.restore(first, first_folder)[0], self.restore(last)[0]) for _ in range(5)]
        return [statistics.median(seconds) for seconds in zip(*pairs)]

    def wrong_points(self):
        """Restores every point with Minime and with qemu-img alone. Returns how many are wrong, and how many there are."""
        listed = self.work('points', {})
        wrong = len(listed['damaged'])
        for name in (point['name'] for point in listed['points']):
            sh(f'qemu-img convert -f qcow2 -O raw {self.folder}/*/{name}/vda.qcow2 {WORK}/stock.raw')
            wrong += not (self.restore(name)[1] and sum_of(f'{WORK}/stock.raw') == self.sums[name])
        return wrong, len(listed['points'])


def sum_of(path):
    return hashlib.sha1(b''.join(hashlib.sha1(run).digest() for run in runs_of(path))).digest()


def prepare(given):
    os.makedirs(WORK)
    with open(f'{WORK}/clock.cjs', 'w') as file:
        file.write('const now = Date.now; Date.now = () => now() + Number(process.env.AHEAD_MS);')
    make_real_image(f'{WORK}/real.raw', given['dataMib'])
    sh(f'cp --sparse=always {WORK}/real.raw {given["copy"]}')
    return {}


def year(given):
    guest = Guest('year', f'{WORK}/real.raw', 'qcow2')
    nights = Nights(given, guest)
    nights.night(given['retention'])
    first = used_bytes() - nights.before
    sh(f'cp -a {nights.folder} {WORK}/first')
    while nights.day < given['nights']:
        nights.night(given['retention'])
    sh(f'mv {WORK}/first {MOUNT}/first; sync')
    seconds, (wrong, kept) = nights.restore_seconds(f'{MOUNT}/first'), nights.wrong_points()
    guest.remove()
    return {'data': guest.data, 'first': first, 'peak': nights.peak, 'reads': nights.reads, 'missed': nights.missed,
            'wrong': wrong, 'kept': kept, 'restoreSeconds': seconds}


def raw(given):
    """The first nights of `year` again, with the same changes."""
    guest = Guest('raw', f'{WORK}/real.raw', 'raw')
    nights = Nights(given, guest)
    while nights.day < given['nights']:
        nights.night(given['retention'])
    wrong, _ = nights.wrong_points()
    guest.remove()
    return {'reads': nights.reads, 'missed': nights.missed, 'wrong': wrong}


def tight(given):
    sh(f'head -c {given["dataMib"]}M /dev/urandom >{WORK}/random.raw; truncate -s {2 * given["dataMib"]}M {WORK}/random.raw')
    guest = Guest('tight', f'{WORK}/random.raw', 'qcow2')
    guest.is_random = True
    nights = Nights(given, guest, room=int(1.3 * guest.data))
    while nights.day < given['nights']:
        nights.night(given['retention'])
    wrong, _ = nights.wrong_points()
    guest.remove()
    return {'reads': nights.reads, 'missed': nights.missed, 'wrong': wrong}


print(json.dumps({'prepare': prepare, 'year': year, 'raw': raw, 'tight': tight}[sys.argv[1]](json.load(sys.stdin))))
