import { readdir } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { ForeignVm } from '../../../../contract/host-api/hostState.ts';
import { sharedFileSystems } from '../../../../contract/host-api/sharedFileSystems.ts';
import { printable } from '../../../../contract/printable.ts';
import type { Mount } from '../../../ports/machine.ts';
import type { Runner } from '../../../ports/runner.ts';
import { mountOf } from '../../../util/proc.ts';
import { readAll } from '../readProc.ts';

/* Any user can make up what is found here. It only ever leads to a warning. */

const most = 200;
const longestName = 150;

/** By the first 15 characters of the program, as the kernel keeps them, with the option that names the VM. */
const monitors: readonly [program: RegExp, kind: string, option: string][] = [
  [/^(qemu-system|qemu-kvm|kvm$)/, 'QEMU', '-name'],
  [/^(VBoxHeadless|VirtualBoxVM)/, 'VirtualBox', '--comment'],
  [/^vmware-vmx/, 'VMware Workstation', ''],
  [/^firecracker/, 'Firecracker', '--id'],
  [/^cloud-hyperviso/, 'Cloud Hypervisor', '--api-socket'],
  [/^crosvm/, 'crosvm', '--name'],
];

/** Where libvirt keeps the definitions of a user, also inside the Flatpak and the Snap of GNOME Boxes. */
const inHome = [
  '.config/libvirt/qemu',
  '.var/app/org.gnome.Boxes/config/libvirt/qemu',
  'snap/gnome-boxes/current/.config/libvirt/qemu',
];
/** libvirt's other drivers. */
const drivers = { 'lxc:///system': '/etc/libvirt/lxc', 'xen:///system': '/etc/libvirt/libxl' };

interface Account {
  user: string;
  uid: string;
  home: string;
}

/** Those that are defined in libvirt, and those that run. `root` is for tests. */
export async function findForeignVms(
  runner: Pick<Runner, 'run'>,
  mounts: readonly Mount[],
  root = '/',
): Promise<ForeignVm[]> {
  const accounts = (await readAll(join(root, 'etc/passwd'))).split('\n').flatMap((line): Account[] => {
    const [user = '', , uid = '', , , home = ''] = line.split(':');
    return home.startsWith('/') ? [{ user, uid, home }] : [];
  });
  const found = [...(await running(root, accounts)), ...(await defined(runner, mounts, root, accounts))];
  return [...new Map(found.map((vm) => [`${vm.user} ${vm.name}`, vm]))]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .slice(0, most)
    .map(([, vm]) => ({ ...vm, name: printable(vm.name.replace(/\s/g, ' ')).slice(0, longestName) }));
}

async function running(root: string, accounts: readonly Account[]): Promise<ForeignVm[]> {
  const found: ForeignVm[] = [];
  for (const pid of (await readdir(join(root, 'proc'))).filter((name) => /^\d+$/.test(name))) {
    const read = (file: string): Promise<string> => readAll(join(root, 'proc', pid, file));
    const program = (await read('comm')).trim();
    const [, kind, option = ''] = monitors.find(([pattern]) => pattern.test(program)) ?? [];
    if (kind === undefined) continue;
    const command = await read('cmdline');
    if (command === '' || isNoForeignVm.test(command)) continue;
    const words = command.split('\0').filter(Boolean);
    const given = words.includes(option)
      ? words[words.indexOf(option) + 1]
      : words.find((word) => word.endsWith('.vmx'));
    // QEMU doubles a comma within a value.
    const name =
      kind === 'QEMU'
        ? /^(?:guest=)?((?:[^,]|,,)+)/.exec(given?.slice(0, 1000) ?? '')?.[1]?.replaceAll(',,', ',')
        : given;
    const [, uid = ''] = /^Uid:\s+(\d+)/m.exec(await read('status')) ?? [];
    found.push({
      name: name ?? `a VM of ${kind}`,
      kind,
      user: accounts.find((one) => one.uid === uid)?.user ?? uid,
    });
  }
  return found;
}

/** A VM of `qemu:///system` by the place of its key, a probe of QEMU's features, and the appliance of libguestfs. */
const isNoForeignVm = /\/var\/lib\/libvirt\/qemu\/domain-|\0-(machine|M)\0none|\/\.guestfs-\d/;

/** Leaves out homes on the network: they are not this host's, and looking would mount them. */
async function defined(
  runner: Pick<Runner, 'run'>,
  mounts: readonly Mount[],
  root: string,
  accounts: readonly Account[],
): Promise<ForeignVm[]> {
  const isLocal = ({ home }: Account): boolean => {
    const { fsType = '' } = mountOf(`${home}/.config`, mounts) ?? {};
    return fsType !== 'autofs' && !sharedFileSystems.has(fsType);
  };
  const places = new Map<string, Omit<ForeignVm, 'name'>>([
    ...Object.entries(drivers).map(([kind, folder]) => [join(root, folder), { kind, user: 'root' }] as const),
    ...accounts
      .filter(isLocal)
      .slice(0, 1000)
      .flatMap(({ user, home }) =>
        inHome.map((folder) => [join(root, home, folder), { kind: 'qemu:///session', user }] as const),
      ),
  ]);
  // In a process of its own, since a user's link may lead to dead storage.
  const script = `for folder; do left=${most}; for file in "$folder"/*.xml; do
    [ -f "$file" ] && printf '%s\\0' "$file"; [ $((left -= 1)) -gt 0 ] || break; done; done; exit 0`;
  const { stdout } = await runner.run(['sh', '-c', script, 'sh', ...places.keys()], { onStorage: true });
  return stdout.split('\0').flatMap((file) => {
    const place = places.get(join(file, '..'));
    return place === undefined ? [] : { ...place, name: basename(file, '.xml') };
  });
}
