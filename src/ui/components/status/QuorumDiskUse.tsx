import type { QuorumDisksSection } from '../../../contract/host-api/hostState.ts';
import { formatPart } from '../format.ts';
import { Meter } from '../Meter.tsx';
import { texts } from '../texts.ts';

const words = texts.quorumDiskUse;

interface QuorumDiskUseProps {
  disk: Pick<QuorumDisksSection['disks'][number], 'source' | 'size' | 'used'>;
  /** The name of the meter. */
  label: string;
}

/** How full a quorum disk is. */
export function QuorumDiskUse({ disk: { source, size, used }, label }: QuorumDiskUseProps) {
  // A mirrored disk is a folder in /run, so its figures are those of all of /run.
  if (source === 'tmpfs') return <span className="mm-dim">{words.mirrored}</span>;
  if (size === 0) return <span className="mm-dim">{words.notMeasured}</span>;
  return <Meter value={(used / size) * 100} label={label} text={formatPart(used, size)} />;
}
