/**
 * Becomes the tool, with a terminal as its output. A child passes that on, and ends with the tool. The numbers are
 * TIOCSPTLCK and TIOCGPTPEER of ioctl_tty(2).
 */
const onTerminal = `use Fcntl;
sysopen my $master, "/dev/ptmx", O_RDWR | O_NOCTTY or die "$!\\n";
ioctl $master, 0x40045431, my $unlocked = pack "i", 0 or die "$!\\n";
my $terminal = ioctl $master, 0x5441, O_RDWR | O_NOCTTY or die "$!\\n";
open my $output, ">&=", $terminal or die "$!\\n";
if (fork // die "$!\\n") { open STDOUT, ">&", $output and exec { $ARGV[0] } @ARGV; die "$!\\n" }
close $output;
$| = 1;
print s/\\r$//r while <$master>;
close $master`;

/** Some versions of the Rust coreutils have no `stdbuf` that works. */
const script = `case $(stdbuf --version 2>&1) in *'(GNU coreutils)'*) exec stdbuf -oL "$@" ;; esac
exec perl -e '${onTerminal}' -- "$@"`;

/** Makes a tool print each line at once. Most collect their output unless it goes to a terminal. */
export const lineByLine = (argv: readonly string[]): string[] => ['sh', '-c', script, 'sh', ...argv];
