import type { SerialPort } from '../contract/deployment/deployment.ts';

/** For stty. Three wires are enough, and nothing that arrives is sent back. */
export const portSettings = [
  '115200',
  'raw',
  '-echo',
  'clocal',
  'cread',
  '-crtscts',
  '-hupcl',
  'min',
  '1',
] as const;

/**
 * Prints each port, or the one in $1, with what uses it. The kernel creates ttyS devices for which there is no chip:
 * their type is 0. USB adapters go by their stable names.
 */
const list = `
consoles=' '
[ ! -e /proc/consoles ] || active=$(cut -d ' ' -f 1 /proc/consoles) || exit
options=$(cat /proc/cmdline) || exit
for name in $active; do consoles="$consoles$name "; done
for option in $options; do
  case $option in console=*) name=\${option#*=}; consoles="$consoles\${name%%,*} " ;; esac
done
[ -n "$1" ] || set -- /dev/serial/by-id/* /dev/ttyS* /dev/ttyAMA* /dev/ttyUSB* /dev/ttyACM*
seen=' '
for port; do
  [ -c "$port" ] || continue
  real=$(readlink -f -- "$port")
  name=\${real##*/}
  case $seen in *" $name "*) continue ;; esac
  seen="$seen$name "
  [ "$(cat "/sys/class/tty/$name/type" 2>/dev/null)" != 0 ] || continue
  use=
  pid=$(find /proc/[0-9]*/fd -lname "$real" -print -quit 2>/dev/null | cut -d / -f 3)
  [ -z "$pid" ] || use=open
  [ -z "$pid" ] || ! grep -qs 'vmcl.cjs' "/proc/$pid/cmdline" || use=ours
  ! grep -qsF "'$port'" /etc/libvirt/qemu/*.xml || use=vm
  case $(systemctl is-enabled "serial-getty@$name.service" 2>/dev/null) in enabled*) use=login ;; esac
  case $consoles in *" $name "*) use=console ;; esac
  echo "$port $use"
done`;

const uses: Readonly<Record<string, string>> = {
  console: 'a console of the kernel',
  login: 'a login console',
  vm: 'passed through to a VM',
  open: 'in use by another program',
};

/** The serial ports of a host, or the one at `path`. `output` runs a command there. */
export async function serialPorts(
  output: (...argv: string[]) => Promise<string>,
  path = '',
): Promise<SerialPort[]> {
  const lines = (await output('sh', '-c', list, 'sh', path)).split('\n');
  return lines.flatMap((line): SerialPort[] => {
    const [, found, use = ''] = /^(\/dev\/\S+) (\w*)$/.exec(line) ?? [];
    if (found === undefined) return [];
    if (use === 'ours') return [{ path: found, hasHeartbeat: true }];
    return [use === '' ? { path: found } : { path: found, usedBy: uses[use] ?? 'in use' }];
  });
}
