import { formatBytes } from '../../../util/words.ts';
import { Meter } from '../../components/Meter.tsx';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { texts } from './texts/index.ts';

const words = texts.list;

/**
 * CPU use of a host. Subscribes only to its load, so that a new value does not redraw the whole table of
 * hosts.
 */
export function HostCpu({ hostId, name }: { hostId: string; name: string }) {
  const cpu = useConsole((state) => state.sections.load[hostId]?.cpuPercent);
  return cpu === undefined ? <Missing /> : <Meter value={cpu} label={words.cpuOf(name)} />;
}

export function HostMemory({ hostId, name }: { hostId: string; name: string }) {
  const free = useConsole((state) => state.sections.load[hostId]?.memoryFree);
  const total = useConsole((state) => state.sections.load[hostId]?.memoryTotal);
  if (free === undefined || total === undefined || total === 0) return <Missing />;
  return (
    <Meter
      value={((total - free) / total) * 100}
      label={words.memoryOf(name)}
      text={words.free(formatBytes(free))}
      warnAt={92}
    />
  );
}

function Missing() {
  return <span className="mm-dim">{words.unknown}</span>;
}
