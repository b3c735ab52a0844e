import {
  type FolderLocks,
  locksNeverEnd,
  type NfsMount,
  shorterLease,
} from '../contract/cluster/storageLocks.ts';
import type { Finding } from '../contract/finding.ts';
import { type PerlOrPython } from './perlOrPython.ts';

/** QEMU locks byte 101 of an image that it writes to, and byte 201 if nobody else may (block/file-posix.c). */
const flock = `use Fcntl;
  sub range { pack 's s x4 q q i x4', $_[0], 0, $_[1], 1, 0 }
  my ($get, $set, $path) = (36, 37, @ARGV); # F_OFD_GETLK, F_OFD_SETLK`;

const pythonFlock = `import fcntl, os, struct, sys, time
sys.excepthook = lambda kind, error, trace: print(error, file=sys.stderr)
GET, SET, path = 36, 37, sys.argv[1]
def ask(file, command, kind, byte):
    return struct.unpack_from("h", fcntl.fcntl(file, command, struct.pack("hhqqi4x", kind, 0, byte, 1, 0)))[0]`;

/**
 * Creates the file, locks it as QEMU does, and prints "locked". A process stays behind and holds the lock until the file
 * is deleted. After a minute it deletes the file itself.
 */
export const takeLock: PerlOrPython = {
  perl: `${flock}
  sysopen my $file, $path, O_RDWR | O_CREAT | O_EXCL, 0600 or die "$!\\n";
  fcntl $file, $set, my $range = range(F_RDLCK, 101) or warn("$!\\n"), unlink($path), exit 1;
  if (fork // die "$!\\n") { print "locked\\n"; exit }
  close STDIN; close STDOUT; close STDERR;
  for (1 .. 300) { -e $path or exit; select undef, undef, undef, 0.2 }
  close $file; unlink $path`,
  python: `${pythonFlock}
file = os.open(path, os.O_RDWR | os.O_CREAT | os.O_EXCL, 0o600)
try:
    ask(file, SET, fcntl.F_RDLCK, 101)
except OSError:
    os.unlink(path)
    raise
if os.fork():
    print("locked")
    sys.exit()
os.closerange(0, 3)
for _ in range(300):
    if not os.path.exists(path):
        sys.exit()
    time.sleep(0.2)
os.close(file)
os.unlink(path)`,
};

/** Prints "locked" if a QEMU could not open the file for writing, else "free". Fails if it cannot tell. */
export const lookForLock: PerlOrPython = {
  perl: `${flock}
  stat $path or die "$!\\n";
  -f _ or -b _ or die "It is neither a file nor a disk\\n";
  sysopen my $file, $path, O_RDONLY | O_NONBLOCK or die "$!\\n";
  for (101, 201) {
    fcntl $file, $get, my $range = range(F_WRLCK, $_) or die "$!\\n";
    unpack('s', $range) == F_UNLCK or print("locked\\n"), exit;
  }
  print "free\\n"`,
  python: `${pythonFlock}
import stat
if stat.S_IFMT(os.stat(path).st_mode) not in (stat.S_IFREG, stat.S_IFBLK):
    sys.exit("It is neither a file nor a disk")
file = os.open(path, os.O_RDONLY | os.O_NONBLOCK)
print("free" if all(ask(file, GET, fcntl.F_WRLCK, byte) == fcntl.F_UNLCK for byte in (101, 201)) else "locked")`,
};

/** For hosts that are set up, which have Perl. */
export const lockCommand = (path: string): string[] => ['perl', '-e', takeLock.perl, '--', path];
export const isLockedCommand = (path: string): string[] => ['perl', '-e', lookForLock.perl, '--', path];

export const isLockedBy = (output: string): boolean | undefined =>
  output === 'locked\n' ? true : output === 'free\n' ? false : undefined;

const unescaped = (text: string): string =>
  text.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
const escaped = (text: string): string =>
  text.replaceAll('\\', '\\134').replaceAll(' ', '\\040').replaceAll('\t', '\\011');

/** The NFS mount that contains `path`, which has no symbolic links. `mountstats`: the text of /proc/self/mountstats. */
export function nfsMountOf(path: string, mountstats: string): NfsMount | undefined {
  const mounts = mountstats.split(/^(?=device |no device )/m).flatMap((text) => {
    const [, source = '', at, type] =
      /^(?:device (\S+)|no device) mounted on (\S+) with fstype (\S+)/.exec(text) ?? [];
    const folder = unescaped(at ?? '');
    const contains = at !== undefined && `${path}/`.startsWith(`${folder.replace(/\/$/, '')}/`);
    return contains ? [{ text, type, folder, source: unescaped(source) }] : [];
  });
  // Of several mounts on one folder, the last one is on top.
  const mount = mounts.sort((a, b) => a.folder.length - b.folder.length).at(-1);
  if (mount?.type !== 'nfs' && mount?.type !== 'nfs4') return undefined;
  const { text, source, folder } = mount;
  const options = /^\s*opts:\s*(\S+)/m.exec(text)?.[1] ?? '';
  const version = /(?:^|,)vers=([\d.]+)/.exec(options)?.[1] ?? (mount.type === 'nfs4' ? '4' : '3');
  const leaseS = Number(/\blease_time=(\d+)/.exec(text)?.[1] ?? 0);
  return { source, folder, version, options, ...(leaseS > 0 ? { leaseS } : {}) };
}

const fstabLine = ({ source, folder }: NfsMount, options: string): string =>
  `${escaped(source)} ${escaped(folder)} nfs ${options},hard,_netdev 0 0`;

export const locksNeverEndRemedy = (nfs: NfsMount): string =>
  `Mount it with NFS 4 on all hosts. In /etc/fstab: "${fstabLine(nfs, 'vers=4')}". If the server has only NFS 3, switch the locks off: "${fstabLine(nfs, 'vers=3,nolock')}".`;

/** What the locks of `host` in a folder mean for a failover. */
export function judgeLocks(host: string, locks: FolderLocks): Finding {
  const { folder, nfs, seenBy, notSeenBy } = locks;
  const about = { host, subject: folder };
  if (nfs !== undefined && locksNeverEnd(locks)) {
    return {
      ...about,
      id: 'storage-locks-never-end',
      severity: 'error',
      title: `If ${host} fails, its locks in ${folder} never end, and its VMs there cannot start elsewhere.`,
      cause: `It is mounted with NFS ${nfs.version}, which keeps the locks of a host until that host has booted.`,
      remedy: locksNeverEndRemedy(nfs),
    };
  }
  if (notSeenBy.length > 0) {
    return {
      ...about,
      id: 'storage-locks-not-seen',
      severity: 'info',
      title: `The locks of ${host} in ${folder} are not seen by ${notSeenBy.join(', ')}.`,
      cause: 'Minime does not rely on them. But nothing stops a VM that is started by hand on a second host.',
      remedy: 'Start VMs from the console, which asks all hosts first.',
    };
  }
  if (seenBy.length === 0) {
    return {
      ...about,
      id: 'storage-locks-not-tried',
      severity: 'info',
      title: `Whether other hosts see the locks of ${host} in ${folder} could not be tried.`,
      cause: 'No file could be locked there, or no other host could look at it.',
    };
  }
  if (nfs?.leaseS === undefined)
    return {
      ...about,
      id: 'storage-locks',
      severity: 'ok',
      title: `The other hosts see the locks of ${host} in ${folder}.`,
    };
  return {
    ...about,
    id: 'storage-lease',
    severity: 'info',
    title: `If ${host} fails, its VMs in ${folder} can start elsewhere after ${nfs.leaseS} s.`,
    cause: `For that long, the server keeps its locks (the lease of NFS ${nfs.version}).`,
    remedy: shorterLease,
  };
}
