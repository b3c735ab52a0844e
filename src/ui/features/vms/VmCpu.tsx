import { formatPercent } from '../../components/format.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';

/** CPU use of a VM in percent of one core. Redraws only when its own value changes. */
export function VmCpu({
  reporterId,
  uuid,
  cpuPercent,
}: {
  reporterId: string;
  uuid: string;
  cpuPercent?: number | undefined;
}) {
  const cpu = useConsole((state) => cpuPercent ?? state.sections.load[reporterId]?.vms[uuid]?.cpuPercent);
  return cpu === undefined ? <span className="mm-dim">–</span> : <>{formatPercent(cpu)}</>;
}
