import { type PerlOrPython, withProgram } from './perlOrPython.ts';

/**
 * Direct I/O passes the cache, so it sees what another host wrote. Its memory must begin at a multiple of the sector
 * size. The `dd` of the Rust coreutils, which Ubuntu has, does not see to that in many versions.
 */
const perlRead = (access: 'O_RDONLY' | 'O_RDWR'): string => `use Fcntl qw(:DEFAULT O_DIRECT);
my ($path, $size) = @ARGV;
my $buffer = "";
vec($buffer, $size + 4096, 8) = 0;
my $at = -unpack("L!", pack "p", $buffer) % 4096;
sysopen my $disk, $path, ${access} | O_DIRECT or die "$!\\n";
my $read = sysread($disk, $buffer, $size, $at) // die "$!\\n";
$read == $size or warn("Only $read of $size bytes could be read\\n"), exit 1;`;

const printStart: PerlOrPython = {
  perl: `${perlRead('O_RDONLY')}
print unpack "H*", substr $buffer, $at, $size`,
  python: `import mmap, os, sys
size = int(sys.argv[2])
buffer = mmap.mmap(-1, size)
try:
    read = os.readv(os.open(sys.argv[1], os.O_RDONLY | os.O_DIRECT), [buffer])
except OSError as error:
    sys.exit(error.strerror)
if read != size:
    sys.exit("Only %d of %d bytes could be read" % (read, size))
sys.stdout.write(buffer[:].hex())`,
};

/** Prints the first bytes of a device in hex, or fails. `bytes`: a multiple of 4096. */
export const readStartCommand = (device: string, bytes: number): string[] => [
  ...withProgram(printStart),
  device,
  String(bytes),
];

/** Prints only a hash of them. */
export const hashStartCommand = (device: string, bytes: number): string[] => [
  ...withProgram(printStart, 'start=$(program "$@") || exit; printf %s "$start" | sha256sum'),
  device,
  String(bytes),
];

const timeReads = `left=$2
while [ "$left" -gt 0 ]; do
  before=$(date +%s%N) && program "$1" 4096 >/dev/null && after=$(date +%s%N) || exit
  echo $(((after - before) / 1000))
  left=$((left - 1))
  sleep 0.2
done`;

/** Prints how many microseconds each read of the first sector takes, including the start of a program. */
export const timeReadsCommand = (device: string, samples: number): string[] => [
  ...withProgram(printStart, timeReads),
  device,
  String(samples),
];

/** Reads the first 512 bytes and writes them back. Exits with the error number. Needs Perl. */
export const rewriteStartCommand = (path: string): string[] => [
  ...['perl', '-e'],
  `${perlRead('O_RDWR')}
sysseek $disk, 0, 0 or die "$!\\n";
(syswrite($disk, $buffer, $size, $at) // die "$!\\n") == $size or exit 1`,
  ...['--', path, '512'],
];

/** Reads the first block. Exits with the error number, or with 1 if the file is shorter. Needs Perl. */
export const probeStartCommand = (path: string): string[] => [
  ...['perl', '-e', perlRead('O_RDONLY')],
  ...['--', path, '4096'],
];
