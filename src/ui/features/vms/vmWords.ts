import type { Vm } from '../../../contract/host-api/hostState.ts';
import { isActive, isStuck, type Pause, pauseText, type VmState } from '../../../contract/vm/vm.ts';
import type { StrandedVm } from '../../../health/site/leftVms.ts';
import type { SyncState } from '../../../health/site/vmObstacles.ts';
import type { VmRow } from '../../../health/site/vms.ts';
import type { Tone } from '../../components/status/Status.tsx';
import { copyStatus } from '../copies/copyStatus.ts';
import { texts as pageTexts } from './texts/page.ts';
import { texts } from './texts/states.ts';

const vmStateTone: Record<VmState, Tone> = {
  running: 'ok',
  paused: 'warning',
  'shutting-down': 'working',
  'shut-off': 'off',
  crashed: 'error',
  suspended: 'info',
  unknown: 'unknown',
};

export const syncTone: Record<SyncState, Tone> = {
  current: 'ok',
  stale: 'warning',
  never: 'warning',
  tampered: 'error',
  unreadable: 'error',
  unknown: 'unknown',
};

export interface VmStatus {
  tone: Tone;
  word: string;
  /** Why the VM is paused although no admin paused it, or on which hosts it cannot start. */
  because?: string | undefined;
}

const pauseTone: Record<Pause['reason'], Tone> = {
  admin: 'off',
  'no-space': 'error',
  'io-error': 'error',
  busy: 'working',
  fault: 'error',
  unknown: 'warning',
};

export function vmStatus({
  state,
  pause,
  copy,
  guest,
}: Pick<Vm, 'state' | 'pause' | 'copy' | 'guest'>): VmStatus {
  if (copy !== undefined) return copyStatus(copy, isActive(state));
  if (state === 'running' && guest?.dead !== undefined) return { tone: 'error', word: texts.hung };
  const word = texts.states[state];
  if (state !== 'paused' || pause === undefined) return { tone: vmStateTone[state], word };
  const tone = pauseTone[pause.reason];
  return isStuck(pause) ? { tone, word, because: pauseText[pause.reason] } : { tone, word };
}

/** State of a row. More than one host may report the VM. */
export function rowStatus(row: VmRow): VmStatus {
  const { copy } = row.shown.vm;
  if (copy !== undefined) return copyStatus(copy, row.live && isActive(row.state));
  if (row.runningOn.length > 1) return { tone: 'error', word: texts.runningOnHosts(row.runningOn.length) };
  if (row.left !== null) return leftStatus(row.left);
  if (row.whyDown !== undefined) return { tone: 'error', word: texts.down, because: row.whyDown };
  if (!row.live) return { tone: 'unknown', word: texts.was(row.state) };
  return vmStatus(row.shown.vm);
}

/** State of a VM whose host is down. */
function leftStatus({ told }: StrandedVm): VmStatus {
  if (told === null) return { tone: 'off', word: texts.states['shut-off'] };
  if (told.startingOn !== undefined) return { tone: 'working', word: texts.startingOn(told.startingOn) };
  switch (told.outcome) {
    case 'pending':
      return { tone: 'waiting', word: texts.waiting };
    case 'running':
    case 'running-elsewhere':
      return { tone: 'ok', word: texts.runningOn(told.host ?? texts.anotherHost) };
    case 'not-wanted':
      return { tone: 'off', word: texts.states['shut-off'] };
    case 'stays-down':
    case 'refused':
      return told.byRule === true
        ? { tone: 'off', word: texts.down, because: texts.byRule }
        : { tone: 'error', word: texts.down, because: told.reasons[0] };
  }
}

/** Who starts a VM when its host comes up. */
export function startsBy({
  startedByVmcl,
  autostart,
  copy,
}: Pick<Vm, 'startedByVmcl' | 'autostart' | 'copy'>): string {
  const words = pageTexts.details;
  if (startedByVmcl === true && copy === undefined) return words.byMinime;
  return autostart ? words.byHypervisor : words.notStarted;
}
