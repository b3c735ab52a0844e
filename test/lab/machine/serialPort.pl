# Runs inside a lab host. Makes a serial port at $ARGV[0] out of a pty, and joins it to standard input and output.
use strict;
use Fcntl;

my ($path) = @ARGV;
sysopen(my $master, '/dev/ptmx', O_RDWR | O_NOCTTY | O_NONBLOCK) or die "/dev/ptmx: $!\n";
# TIOCSPTLCK and TIOCGPTN
ioctl $master, 0x40045431, my $unlocked = pack 'i', 0 or die "$!\n";
ioctl $master, 0x80045430, my $number = pack 'i', 0 or die "$!\n";
my $pty = '/dev/pts/' . unpack 'i', $number;
# A real port that nobody has open echoes nothing.
system 'stty', '--file', $pty, 'raw', '-echo';
unlink $path;
symlink $pty, $path or die "$path: $!\n";
syswrite STDOUT, "\n";

while (1) {
  vec(my $readable = '', 0, 1) = 1;
  if (select($readable, undef, undef, 0.1) > 0) {
    # 115,200 baud are 1152 bytes in this time. What nobody reads is lost.
    sysread STDIN, my $arrived, 1152 or last;
    syswrite $master, $arrived;
    select undef, undef, undef, 0.1;
  }
  my $sent;
  syswrite STDOUT, $sent if sysread $master, $sent, 1152;
}
unlink $path;
