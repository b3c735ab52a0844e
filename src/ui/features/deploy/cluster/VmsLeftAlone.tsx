import { selectVmRows, vmRowsOf } from '../../../../health/site/vms.ts';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { texts } from '../texts/index.ts';

interface VmsLeftAloneProps {
  clusterId: string;
  isLeaving: (host: string) => boolean;
}

/** Minime cannot see a host that it has left, so this is its last chance to name the VMs there. */
export function VmsLeftAlone({ clusterId, isLeaving }: VmsLeftAloneProps) {
  const names = vmRowsOf(useConsole(selectVmRows), clusterId)
    .filter(({ shown }) => isLeaving(shown.host.name))
    .map(({ name }) => name);
  return names.length === 0 ? null : <p>{texts.removal.vmsLeftAlone(names)}</p>;
}
