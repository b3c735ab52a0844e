import { dirname } from 'node:path/posix';
import { type HostPlaces } from '../../../src/contract/console-api/hostGlance.ts';
import { toErrorInfo } from '../../../src/contract/errors.ts';
import { folderSchema } from '../../../src/contract/folder.ts';
import { type VmsSection } from '../../../src/contract/host-api/hostState.ts';
import { serverOf } from '../../../src/contract/host-api/sharedFileSystems.ts';
import { storageAt } from '../../../src/contract/host-api/storage.ts';
import { kvmNetworkSchema } from '../../../src/contract/vmware/vmwareSettings.ts';
import { withoutLineBreak } from '../../../src/provision/namesInLines.ts';
import { MiB } from '../../../src/util/units.ts';
import { type HostStorage, hostStorage } from '../deploy/facts/hostStorage.ts';
import { type RemoteHost } from '../ssh/remoteHost.ts';
import { askLibvirt } from './glance.ts';

type Folder = HostPlaces['folders'][number];

const mostFolders = 50;
const ofSystem =
  /^\/(boot|efi|dev|proc|sys|snap|usr|etc|tmp|run(?!\/media\/)|var\/(log|tmp)|var\/lib\/(docker|containers|kubelet|lxcfs|minime|nfs))(\/|$)/;
const keepsNothing = [
  'tmpfs',
  'ramfs',
  'hugetlbfs',
  'squashfs',
  'iso9660',
  'udf',
  'proc',
  'sysfs',
  'devtmpfs',
  'nsfs',
];

/** The folders that may take files, still without their room. `tree`: the output of `lsblk -inpo NAME`. Pure. */
export function candidatesOf(
  { mounts, disks, pools, devices = [] }: Pick<HostStorage, 'mounts' | 'disks' | 'pools' | 'devices'>,
  tree = '',
): Folder[] {
  // Of several mounts at one folder, the last counts. Bind mounts and subvolumes name their part in brackets.
  const visible = [...new Map(mounts.map((mount) => [mount.folder, mount])).values()];
  const physical = tree.split(/^(?=\/)/m).map((disk): string[] => disk.match(/\/\S+/g) ?? []);
  const disksBelow = (device: string): string[] =>
    physical.flatMap((names) => (names.includes(device) ? names.slice(0, 1) : []));
  const devicesOf = (folder: string): string[] => {
    const mount = storageAt(`${folder}/`, visible);
    const source = mount?.source.replace(mount.fsType === 'zfs' ? /[/@[].*/ : /\[\/.*]$/, '') ?? '';
    return [(mount && serverOf(mount)) ?? source, ...disksBelow(source)];
  };
  const withVms = [
    ...[...new Set(disks.map(({ folder }) => folder))].flatMap(devicesOf),
    ...devices.flatMap((device) => /^\/dev\/zvol\/([^/]+)/.exec(device)?.[1] ?? disksBelow(device)),
  ];
  const of = (kind: Folder['kind'], all: readonly { folder: string }[]): Folder[] =>
    [...new Set(all.map(({ folder }) => folder))].slice(0, mostFolders).map((path) => {
      const shares = (others: string[]): boolean => devicesOf(path).some((device) => others.includes(device));
      return {
        path,
        kind,
        free: null,
        isFat: /^(vfat|msdos)$/.test(storageAt(`${path}/`, visible)?.fsType ?? ''),
        beside: shares(withVms) ? 'vms' : shares(devicesOf('')) ? 'system' : undefined,
      };
    });
  return [
    ...of(
      'disks',
      disks.length > 0
        ? disks
        : [pools.find(({ name }) => name === 'default') ?? { folder: '/var/lib/libvirt/images' }],
    ),
    ...of(
      'pool',
      pools.filter((pool) => !disks.some(({ folder }) => folder === pool.folder)),
    ),
    ...of(
      'mount',
      visible.filter(({ folder, fsType }) => !ofSystem.test(folder) && !keepsNothing.includes(fsType)),
    ),
  ];
}

const fitsInLine = withoutLineBreak.map((word) => `"${word}"`).join(' ');

/**
 * Each folder gets a process of its own, since storage may hang. A read-only one may still hold a repository. The
 * processes share their output, so each writes whole lines: otherwise the middle of a name could begin a line.
 */
const script = `i=0
for folder; do
  timeout -s KILL 5 sh -c '
    [ -d "$1" ] && [ -w "$1" ] || echo "$0 unfit"
    stat -f -c "$0 free %a %S" "$1"
    find "$1/" -xdev -maxdepth 3 ${fitsInLine} -name repository.json -type f -size -2 -exec grep -q "format.:" {} \\; -exec echo "$0 marker" {} \\;
    find "$1/" -xdev -maxdepth 3 ${fitsInLine} -type f -regextype posix-extended -iregex ".*[.](vmx|vmtx|ovf|ova|vhdx?|vdi)" -printf "$0 import %p\\n" | grep -a --line-buffered -m ${mostFolders} ^
  ' $i "$folder" 2>/dev/null &
  i=$((i + 1))
done
wait`;

export async function measured(
  remote: Pick<RemoteHost, 'exec'>,
  candidates: readonly Folder[],
): Promise<Folder[]> {
  const lines: string[] = [];
  const options = {
    asRoot: true,
    timeoutMs: 10_000,
    maxOutput: MiB,
    onLine: (line: string) => void lines.push(line),
  };
  await remote
    .exec(['sh', '-c', script, 'sh', ...candidates.map(({ path }) => path)], options)
    .catch((error: unknown) => {
      // Not even SIGKILL ends a call to some dead storage.
      if (toErrorInfo(error).kind !== 'timeout') throw error;
    });
  const folders = candidates.flatMap((folder, index): Folder[] => {
    const said = (what: string): string[] =>
      lines.flatMap((line) =>
        line.startsWith(`${index} ${what}`) ? line.slice(`${index} ${what} `.length) : [],
      );
    const [, blocks, size] = /^(\d{1,20}) (\d{1,9})$/.exec(said('free')[0] ?? '') ?? [];
    const own = { ...folder, free: blocks === undefined ? null : Number(blocks) * Number(size) };
    const repositories = said('marker')
      .slice(0, mostFolders)
      .map((file) => dirname(file))
      // The schema trims a path, which would then name another folder.
      .filter((path) => path === path.trim())
      .flatMap((path) => folderSchema.safeParse(path).data ?? []);
    return [
      ...(said('unfit').length > 0 ? [] : [own]),
      ...repositories.map((path) => ({ ...own, path, kind: 'repository' as const })),
      ...said('import')
        .slice(0, mostFolders)
        .flatMap((file) => folderSchema.safeParse(file).data ?? [])
        .map((path) => ({ ...own, path, kind: 'import' as const })),
    ];
  });
  return [...new Map(folders.map((folder) => [`${folder.kind} ${folder.path}`, folder])).values()];
}

async function readFolders(remote: RemoteHost): Promise<Folder[]> {
  const lsblk = async (options: string, devices: readonly string[] = []): Promise<string> =>
    (await remote.exec(['lsblk', options, 'NAME', ...devices], { maxOutput: MiB })).stdout;
  const [{ devices = [], ...storage }, tree] = await Promise.all([hostStorage('', remote), lsblk('-inpo')]);
  // VMs name their devices by links, which the tree lacks.
  const resolved = devices.length === 0 ? [] : (await lsblk('-dnpo', devices.slice(0, 500))).split(/\s+/);
  return await measured(remote, candidatesOf({ ...storage, devices: [...devices, ...resolved] }, tree));
}

/** Changes nothing on the host. */
export async function readPlaces(remote: RemoteHost): Promise<HostPlaces> {
  const [folders, stats, networks, addresses, bridges] = await Promise.all([
    readFolders(remote),
    // A host without libvirt still has folders. Its page says what is wrong.
    askLibvirt(remote, 'domstats --block --nowait').catch(() => null),
    askLibvirt(remote, 'net-list --name').catch(() => null),
    remote.exec(['ip', '-o', 'address', 'show', 'scope', 'global'], { asRoot: true, maxOutput: MiB }),
    remote.exec(['sh', '-c', 'cd /sys/class/net && ls -d */bridge'], { maxOutput: MiB }),
  ]);
  return {
    folders,
    cards: [...new Set(addresses.stdout.match(/(?<=^\d+: )\S{1,15}/gm))],
    vmBytes: stats?.reduce(
      (sum, line) => sum + Number(/^ +block\.\d+\.allocation=(\d{1,18})$/.exec(line)?.[1] ?? 0),
      0,
    ),
    networks: [
      // libvirt names the bridges of its own networks virbr0, …
      ...[...bridges.stdout.matchAll(/^(?!virbr)(.+)\/bridge$/gm)].map(([, name]) => ({
        kind: 'bridge',
        name,
      })),
      ...(networks ?? []).map((name) => ({ kind: 'network', name: name.trim() })),
    ].flatMap((network) => kvmNetworkSchema.safeParse(network).data ?? []),
  };
}

/** For a host on which the console runs no commands. */
export function reportedPlaces(section: VmsSection | undefined): HostPlaces {
  const { vms = [], storage = [] } = section ?? {};
  const paths = vms.flatMap(({ disks }) =>
    disks.flatMap(({ source = '' }) => (/^\/(?!dev\/)/.test(source) ? dirname(source) : [])),
  );
  return {
    folders: [...new Set(paths)].slice(0, mostFolders).flatMap((path) => {
      const found = storageAt(`${path}/`, storage);
      return found === undefined ? [] : { path, kind: 'disks' as const, free: found.space?.free ?? null };
    }),
    networks: [],
  };
}
