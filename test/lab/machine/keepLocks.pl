#!/usr/bin/perl
# Keeps the locks that processes hold on files in a folder, also when these processes have ended.
# usage: keepLocks.pl SECONDS FOLDER PID...   With 0 seconds it runs until it is killed.
# The locks of QEMU and of flock(2) belong to an open file, not to a process. So this takes a copy of each descriptor,
# and the locks are not free for a moment.
use strict;
use warnings;

my ($seconds, $folder, @pids) = @ARGV;
# These system calls have the same numbers on all architectures.
my ($pidfd_open, $pidfd_getfd) = (434, 438);

sub has_lock {
  my ($pid, $descriptor) = @_;
  open my $info, '<', "/proc/$pid/fdinfo/$descriptor" or return 0;
  return grep { /^lock:/ } <$info>;
}

for my $pid (@pids) {
  for my $link (glob "/proc/$pid/fd/*") {
    my ($descriptor) = $link =~ /(\d+)$/;
    my $path = readlink($link) // '';
    next unless index($path, "$folder/") == 0 && has_lock($pid, $descriptor);
    my $process = syscall $pidfd_open, $pid + 0, 0;
    next if $process >= 0 && syscall($pidfd_getfd, $process, $descriptor + 0, 0) >= 0;
    # A process that has ended meanwhile has released its locks.
    die "$path of process $pid: $!\n" unless $!{ESRCH} || $!{EBADF};
  }
}

print "kept\n";
close STDOUT;
$seconds > 0 ? sleep $seconds : sleep;
