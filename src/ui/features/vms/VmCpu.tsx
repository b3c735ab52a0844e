import { formatPercent } from '../../components/format.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { cpuShareOf, type MeasuredVm } from './list/vmList.ts';

/** CPU use of a VM in percent of its vCPUs. Redraws only when its own value changes. */
export function VmCpu({ vm }: { vm: MeasuredVm }) {
  const cpu = useConsole((state) => cpuShareOf(vm, state.sections.load));
  return cpu === null ? <span className="mm-dim">–</span> : <>{formatPercent(cpu)}</>;
}
