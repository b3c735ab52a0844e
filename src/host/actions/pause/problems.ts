import type { Leaving, Pause } from '../../../contract/cluster/pause.ts';
import type { Finding } from '../../../contract/finding.ts';
import { listed } from '../../../contract/listed.ts';
import { minuteMs } from '../../../util/units.ts';
import { count, firstOf } from '../../../util/words.ts';
import type { EngineState } from '../../ports/clusterEngine.ts';

/* The problems of a host whose high availability is paused. They replace all that concern its engine. Pure. */

const resumeIt = 'Resume it on the Overview, or with "vmcl ha resume".';

export interface PausedHost {
  self: string;
  pause: Pause;
  leaving: Leaving | undefined;
  engine: EngineState['engine'];
  /** False if this host has booted, and has not started its VMs since. */
  hasRejoined: boolean;
  /** The VMs that should run, and do not run here or on a host with a heartbeat. `host` is their home. */
  missing: readonly { name: string; host: string }[];
  /** Unix milliseconds. */
  now: number;
}

export function pauseProblems(paused: PausedHost): Finding[] {
  const { self, pause, leaving, engine, hasRejoined, missing, now } = paused;
  if (leaving?.forcedAt !== undefined) return [siteStopping(self, leaving)];
  if (pause.endedOn !== undefined) return [leftBehind(self, pause.endedOn, pause)];
  const isComplete = pause.phase === 'paused' && engine !== 'running';
  return [
    now > pause.until ? overdue(pause) : inForce(pause),
    ...(isComplete ? [] : [incomplete(self, pause)]),
    ...(hasRejoined ? [] : [vmsWait(self, pause)]),
    // Each host that takes part knows best what runs there.
    ...[...(hasRejoined && leaving === undefined ? [self] : []), ...pause.without].flatMap((home) =>
      vmsDown(home, missing, pause),
    ),
  ];
}

const risk = 'No host is reset or fenced. If a host fails, its VMs stay down.';

const inForce = ({ reason, by }: Pause): Finding => ({
  id: 'ha-paused',
  severity: 'warning',
  title: 'High availability is paused: nothing fails over.',
  cause: `${reason === 'admin' ? `${by ?? 'An admin'} has paused it.` : causes[reason]} ${risk}`,
  remedy: remedyFor(reason),
});

const causes = { change: 'The cluster is being changed.', shutdown: 'Another host is shutting down.' };

const remedyFor = (reason: Pause['reason']): string =>
  reason === 'change'
    ? 'If that change was cut off, choose “Finish the change”. If a host has died meanwhile, "vmcl ha resume" says how to go on.'
    : resumeIt;

const overdue = ({ reason, since, until }: Pause): Finding => ({
  id: 'ha-pause-overdue',
  severity: 'error',
  title: 'High availability is still paused: nothing fails over.',
  cause: `The pause was meant to last ${count(Math.round((until - since) / minuteMs), 'minute')}. ${risk}`,
  remedy: `${remedyFor(reason)} If you need more time, pause again.`,
});

const leftBehind = (host: string, endedOn: readonly string[], { reason }: Pause): Finding => ({
  id: 'ha-pause-host-left-behind',
  severity: 'error',
  host,
  title: `High availability is still paused on ${host}, but no longer on ${listed(endedOn)}.`,
  cause: `${host} starts no VMs, and the cluster cannot count on its vote. The other hosts can be reset and fenced.`,
  remedy:
    reason === 'change'
      ? `Choose “Finish the change”, which gives ${host} the present configuration.`
      : `${host} resumes by itself once they have quorum and its heartbeat. If this lasts, run "vmcl ha resume", which says what is missing.`,
});

const incomplete = (host: string, { phase }: Pause): Finding => ({
  id: 'ha-pause-incomplete',
  severity: 'warning',
  host,
  title: `The cluster engine of ${host} is not stopped: a network fault can still reset it.`,
  cause: `High availability is being ${phase === 'resuming' ? 'resumed' : 'paused'}, or that was cut off.`,
  remedy: 'If this lasts for minutes, pause or resume again.',
});

const vmsWait = (host: string, { reason }: Pause): Finding => ({
  id: 'ha-pause-vms-wait',
  severity: 'error',
  host,
  title: `${host} has booted, and starts its VMs only when high availability is resumed.`,
  remedy: remedyFor(reason),
});

function vmsDown(host: string, missing: PausedHost['missing'], { reason }: Pause): Finding[] {
  const names = missing.flatMap((vm) => (vm.host === host ? vm.name : [])).sort();
  if (names.length === 0) return [];
  return [
    {
      id: 'ha-pause-vms-down',
      severity: 'error',
      host,
      title: `VMs of ${host} are down, and nothing restarts them while high availability is paused.`,
      cause: `This affects ${firstOf(names, 20)}.`,
      remedy: remedyFor(reason),
    },
  ];
}

/** In a pause the engine is stopped, so only this problem tells that a host may have died. */
export const silentInPause = (host: string): Finding => ({
  id: 'ha-pause-host-silent',
  severity: 'error',
  host,
  title: `${host} does not answer while high availability is paused: its VMs may be down.`,
  cause: 'That is expected while you work on its network.',
  remedy: `Otherwise bring it back. Or switch it off, and run "vmcl ha resume --without ${host}".`,
});

const stages: Record<Leaving['stage'], (running: number) => string> = {
  vms: (running) => `This host waits for ${count(running, 'VM')} to shut down.`,
  replicas: () => 'The VMs of this host are off. It sends their last writes to the replicas.',
  done: () => 'The VMs of this host are off. It waits for the other hosts, and then powers off.',
};

export const stageInWords = ({ stage, running }: Leaving): string => stages[stage](running);

const siteStopping = (host: string, leaving: Leaving): Finding => ({
  id: 'site-stopping',
  severity: 'warning',
  host,
  title: `${host} is shutting down with the whole site.`,
  cause: stageInWords(leaving),
  remedy: 'Switch the hosts on again when they are off. The VMs then start by themselves.',
});
