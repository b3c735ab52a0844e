#!/bin/bash
# Gives a lab host CPU figures of its own: what its processes use, of all cores. Containers see their machine's in /proc/stat, so that
# one busy host would make all look busy, and none would be fit to take a VM.
# Starts no process while it runs: with ten hosts, two a second on each would take a tenth of a core.
set -eu
figures=/run/cpu-figures
# cgroup v1, in hundredths of a second; cgroup v2, in microseconds.
v1=/sys/fs/cgroup/cpuacct/cpuacct.stat v2=/sys/fs/cgroup/cpu.stat

# In hundredths of a second, as in /proc/stat.
used() {
  if [ -r "$v1" ]; then
    { read -r _ user && read -r _ system; } <"$v1"
  else
    while read -r name value; do
      case $name in
        user_usec) user=$((value / 10000)) ;;
        system_usec) system=$((value / 10000)) ;;
      esac
    done <"$v2"
  fi
}
now() {
  read -r up _ </proc/uptime
  now=${up%.*}${up#*.}
}

cores=$(grep -c '^cpu[0-9]' /proc/stat)
rest=$(grep -v '^cpu' /proc/stat)
used
now
user0=$user system0=$system since=$now

# Always of the same length, so that a reader never finds half a file: nothing is cut off before it is written.
line() {
  local line
  printf -v line '%s %012d 0 %012d %012d 0 0 0 0 0 0\n' "$@"
  text+=$line
}
look() {
  used
  now
  user=$((user - user0)) system=$((system - system0))
  idle=$(((now - since) * cores - user - system))
  [ "$idle" -ge 0 ] || idle=0
  text=
  line 'cpu ' "$user" "$system" "$idle"
  for ((core = 0; core < cores; core++)); do
    line "cpu$core" $((user / cores)) $((system / cores)) $((idle / cores))
  done
  text+=$rest
}

look
printf '%s\n' "$text" >"$figures"
mount --bind "$figures" /proc/stat
# Nothing ever comes from there, so reading it is a pause.
exec {silence}<> <(:)
while ! read -r -t 1 -u "$silence"; do
  look
  printf '%s\n' "$text" 1<>"$figures"
done
