import { isOutdated } from '../../../contract/vm/copies.ts';
import { runsNow, selectVmware } from '../../../health/site/vmware.ts';
import { firstOf } from '../../../util/words.ts';
import { formatSpan } from '../../components/format.ts';
import { useNow } from '../../components/time/clock.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { confirmOff as words } from './texts.ts';

/** What the VMs of a silent ESXi host lose if they start on KVM. */
export function KvmLosses({ clusterId, host }: { clusterId: string; host: string }) {
  const vmware = useConsole((state) => selectVmware(state)[clusterId]);
  const now = useNow();
  if (vmware === undefined) return null;
  const { vms, points, hosts } = vmware;
  const running = new Set(vms.filter(runsNow).map(({ uuid }) => uuid));
  const { state, silent } = hosts.find(({ name }) => name === host) ?? {};
  const losses = (state?.vms ?? [])
    .filter((vm) => !isOutdated(vm) && vm.replica === undefined)
    .flatMap(({ uuid, name, power }) => {
      const at = points[uuid];
      if (at === undefined || power !== 'on' || running.has(uuid)) return [];
      return `${name} (${formatSpan(Math.max(0, (silent?.since ?? now) - at))})`;
    });
  return losses.length === 0 ? null : <p>{words.losses(firstOf(losses, 10))}</p>;
}
