import type { VmRow } from '../../../../health/site/vms.ts';
import { Command } from '../../../components/Command.tsx';
import { Pair } from '../../../components/layout/Pair.tsx';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { texts } from '../texts/page.ts';
import { virtManagerCommand } from './virtManager.ts';

const words = texts.details;

/** How to change the hardware of a VM. Null if no real host has it now. */
export function VmHardware({ row: { uuid, left, shown } }: { row: VmRow }) {
  const { id, embedded, connection, freshness } = shown.host;
  const entry = useConsole((state) => state.entries[id]);
  if (entry === undefined || embedded || left !== null || freshness !== 'live') return null;
  return (
    <Pair name={words.hardware}>
      {words.changeHardware} <Command text={virtManagerCommand(entry, connection.privilege, uuid)} />
    </Pair>
  );
}
