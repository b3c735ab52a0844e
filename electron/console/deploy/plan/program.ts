import { isAlone } from '../../../../src/contract/host-api/manifest.ts';
import { aloneFolder, hostPaths } from '../../../../src/contract/hostPaths.ts';
import type { Node } from '../context.ts';
import { activeStates, testPath } from '../facts/answers.ts';
import { dispatchKeyPaths, ecdsaKeyPaths } from '../facts/dispatchFacts.ts';
import type { Probe } from '../facts/probe.ts';
import { AGENT_UNIT, DISPATCH_UNIT, HOST_UNITS, UNIT_FOLDER } from '../hostFiles.ts';
import { SSHD_CONFIG } from './dispatch.ts';
import type { Inspection } from './inspection.ts';
import { allAre, commandStep, type Stage, type Step } from './step.ts';

/**
 * Before it stops, the old process brings its work to a point where the new one can continue. That may take
 * as long as cancelling migrations.
 */
const RESTART_TIMEOUT_MS = 120_000;
/** The heartbeat ends by itself when its files have changed, and systemd starts it again a second later. */
const UNITS_MS = 15_000;

async function unitsNotRunning(probe: Probe, units: readonly string[]): Promise<string> {
  const states = await activeStates(probe, units);
  const down = units.filter((_unit, index) => states[index] !== 'active');
  if (down.length === 0)
    return 'They run, but not all are enabled: see systemctl list-unit-files "minime-*".';
  return down.map((unit) => `${unit} does not run: see journalctl --unit ${unit}.`).join(' ');
}

export function agentSteps(node: Node, units: readonly string[]): Step[] {
  return [
    commandStep(node, 'program', 'units', 'Start the units of Minime', {
      argv: ['systemctl', 'enable', '--now', ...units],
      done: async (probe) =>
        (await allAre(probe, 'is-enabled', units, 'enabled')) &&
        (await allAre(probe, 'is-active', units, 'active')),
      wait: { timeoutMs: UNITS_MS, pending: (probe) => unitsNotRunning(probe, units) },
    }),
    commandStep(node, 'program', 'agent', `Restart ${AGENT_UNIT} if it runs an older program (VMs run on)`, {
      argv: ['systemctl', 'try-restart', AGENT_UNIT],
      done: async (probe) =>
        !(await startedBefore(probe, AGENT_UNIT, hostPaths.program)) &&
        !(await startedBefore(probe, AGENT_UNIT, hostPaths.node)) &&
        !(await startedBefore(probe, AGENT_UNIT, `${UNIT_FOLDER}/${AGENT_UNIT}`)),
      verify: false,
      timeoutMs: RESTART_TIMEOUT_MS,
    }),
  ];
}

/** The agent of a host that was alone would go on with the engine that it started with, and take the folder for its disk. */
export function joiningSteps({ node, existing }: Inspection): Step[] {
  if (!isAlone(existing.hostConfig)) return [];
  const forget = `systemctl stop ${AGENT_UNIT} && rm -rf /run/minime/homes /run/minime/${aloneFolder}`;
  return [
    commandStep(node, 'files', 'alone', 'Stop the agent of the single host (VMs run on)', {
      argv: ['sh', '-c', forget],
      done: async (probe) =>
        !(await allAre(probe, 'is-active', [AGENT_UNIT], 'active')) &&
        !(await testPath(probe, '-e', '/run/minime/homes')),
      timeoutMs: RESTART_TIMEOUT_MS,
    }),
  ];
}

export function programSteps({ node }: Inspection): Step[] {
  return [...agentSteps(node, HOST_UNITS), dispatchRestartStep(node, 'program')];
}

export function dispatchRestartStep(node: Node, stage: Stage): Step {
  return commandStep(
    node,
    stage,
    'dispatch',
    `Restart ${DISPATCH_UNIT} if it has not read its configuration`,
    {
      argv: ['systemctl', 'try-restart', DISPATCH_UNIT],
      done: async (probe) =>
        !(await startedBefore(probe, DISPATCH_UNIT, SSHD_CONFIG)) &&
        !(await startedBefore(probe, DISPATCH_UNIT, `${UNIT_FOLDER}/${DISPATCH_UNIT}`)) &&
        !(await startedBefore(probe, DISPATCH_UNIT, dispatchKeyPaths.host)) &&
        !(await startedBefore(probe, DISPATCH_UNIT, ecdsaKeyPaths.host)),
      verify: false,
    },
  );
}

/**
 * True if the daemon was started before this file was last written, so that it runs with the old content. Stays
 * true after a restart if the clock was ahead when the file was written.
 */
async function startedBefore(probe: Probe, unit: string, path: string): Promise<boolean> {
  const [shown, written, clocks] = await Promise.all([
    probe.output('systemctl', 'show', '--property=ActiveState,ActiveEnterTimestampMonotonic', unit),
    probe.exec('stat', '--format=%.3Y', path),
    // Both clocks are read in one command: their difference is the time of boot.
    probe.output('sh', '-c', 'date +%s.%N && cat /proc/uptime'),
  ]);
  if (!shown.includes('ActiveState=active') || written.code !== 0) return false;
  const monotonicUs = Number(/ActiveEnterTimestampMonotonic=(\d+)/.exec(shown)?.[1] ?? 0);
  const [now, uptime] = clocks.split('\n').map((line) => Number.parseFloat(line));
  const bootedAt = (now ?? 0) - (uptime ?? 0);
  return bootedAt + monotonicUs / 1e6 < Number(written.stdout);
}
