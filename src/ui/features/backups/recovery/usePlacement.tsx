import { type ReactNode, useEffect, useState } from 'react';
import { type PointView } from '../../../../contract/backups/backupWork.ts';
import { HostSelect } from '../../../components/fields/HostSelect.tsx';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { type BackupSite } from '../backupSite.ts';
import { texts } from '../texts/index.ts';
import { placeVms } from './placement.ts';
import { type ProposedVm } from './proposal.ts';

const words = texts.recovery;

interface Placement {
  /** False while the hosts depend on sizes that are still being read. */
  isSettled: boolean;
  hostOf: (uuid: string) => string;
  /** Names of VMs. */
  withoutRoom: string[];
  diskBytesOn: (hosts: readonly string[]) => number;
  field: ReactNode;
}

/** The hosts on which these VMs come back. */
export function usePlacement(site: BackupSite, vms: readonly ProposedVm[]): Placement {
  const { cluster, backups } = site;
  const [chosen, choose] = useState('');
  // As it was at first: the VMs must not change hosts while the admin reads.
  const [load] = useState(useConsole((state) => state.sections.load));
  const maintenance = useConsole((state) => state.sections.policy[cluster.viewFrom.id]?.maintenance) ?? {};
  const live = cluster.hosts.filter(({ host }) => host?.freshness === 'live');
  const free = live.flatMap(({ name, host }) => {
    const bytes = load[host?.id ?? '']?.memoryFree;
    return bytes === undefined ? [] : [[name, bytes] as const];
  });
  const hostsFor = (vm: ProposedVm): string[] => {
    if (chosen !== '') return [chosen];
    const { unusableOn = [], through } =
      backups.repositories.find(({ name }) => name === vm.repository) ?? {};
    const able = live.filter(
      ({ name, member }) =>
        member?.online === true && !Object.hasOwn(maintenance, name) && !unusableOn.includes(name),
    );
    return able.length > 0 ? able.map(({ name }) => name) : [(through ?? backups.from).name];
  };
  const running = vms.filter(({ wasOff }) => !wasOff);
  const points = useLastPoints(site, [...running, ...vms]);
  const { hostOf, withoutRoom } = placeVms(
    vms.map((vm) => ({
      ...vm,
      memory: vm.wasOff ? 0 : (points.get(vm.uuid)?.needs?.memory ?? 0),
      hosts: hostsFor(vm),
    })),
    new Map(free),
  );
  return {
    isSettled: running.every((vm) => points.has(vm.uuid) || hostsFor(vm).length === 1),
    hostOf: (uuid) => hostOf.get(uuid) ?? backups.from.name,
    withoutRoom,
    diskBytesOn: (hosts) =>
      vms
        .flatMap(({ uuid }) => (hosts.includes(hostOf.get(uuid) ?? '') && points.get(uuid)?.disks) || [])
        .reduce((sum, { size }) => sum + size, 0),
    field:
      cluster.hosts.length < 2 ? null : (
        <HostSelect
          label={words.host}
          none={words.anyHost}
          hosts={live.map(({ name }) => name)}
          value={chosen}
          onChange={choose}
        />
      ),
  };
}

/** By UUID, read one VM at a time. Undefined if a point cannot be read: its preview says why. */
function useLastPoints({ clusterId, backups }: BackupSite, vms: readonly ProposedVm[]) {
  const call = useCall();
  const [read, setRead] = useState<ReadonlyMap<string, PointView | undefined>>(new Map());
  const next = vms.find(({ uuid }) => !read.has(uuid));
  const { folder = '', through } = backups.repositories.find(({ name }) => name === next?.repository) ?? {};
  const [node, vm, point] = [(through ?? backups.from).name, next?.uuid, next?.last?.name];
  useEffect(() => {
    if (vm === undefined) return;
    const note = (found?: PointView): void => setRead((before) => new Map(before).set(vm, found));
    call('backups.points', { clusterId, node, folder, vm }).then(
      ({ points }) => note(points.find(({ name }) => name === point)),
      () => note(),
    );
  }, [call, clusterId, node, folder, vm, point]);
  return read;
}
