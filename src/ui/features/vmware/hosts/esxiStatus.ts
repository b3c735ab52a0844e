import { offers } from '../../../../contract/vmware/probe.ts';
import type { EsxiHost } from '../../../../health/site/vmware.ts';
import type { Tone } from '../../../components/status/Status.tsx';
import { hosts, probe as words } from '../texts/hosts.ts';

interface Word {
  tone: Tone;
  word: string;
}

export function esxiStatus({ live, silent, lastSeen, state }: EsxiHost): Word {
  if (silent !== undefined) return { tone: 'error', word: hosts.states.silent };
  if (lastSeen !== undefined) return { tone: 'warning', word: hosts.states.silent };
  if (!live) return { tone: 'unknown', word: hosts.states.unknown };
  return state?.maintenance === true
    ? { tone: 'info', word: hosts.states.maintenance }
    : { tone: 'ok', word: hosts.states.online };
}

export function probeStatus({ live, probing, known: { probe, probeWanted } }: EsxiHost): Word {
  if (probing === true && live) return { tone: 'working', word: words.states.running };
  if (probe === undefined || probeWanted === true) return { tone: 'waiting', word: words.states.waiting };
  if (!offers(probe, 'backup') || !offers(probe, 'restore'))
    return { tone: 'error', word: words.states.failed };
  return probe.steps.some(({ result }) => result === 'failed') ||
    probe.locks?.some(({ proved }) => !proved) === true
    ? { tone: 'warning', word: words.states.partly }
    : { tone: 'ok', word: words.states.passed };
}
