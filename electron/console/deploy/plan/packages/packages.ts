import { testPath } from '../../facts/answers.ts';
import { ask } from '../../facts/ask.ts';
import type { Probe } from '../../facts/probe.ts';
import { type NodeArchives } from '../../own-node/archives.ts';
import type { Inspection } from '../inspection.ts';
import { commandStep, type Step } from '../step.ts';
import { hasNode, nodeSteps } from './nodeSteps.ts';
import { findInterruptedInstall, repairSteps } from './repair.ts';

/**
 * Services that their packages would start immediately, before they are configured. logd comes with the
 * resource agents.
 */
const HELD_BACK = [
  'corosync.service',
  'pacemaker.service',
  'sbd.service',
  'logd.service',
  'corosync-qdevice.service',
];

/**
 * $1 services; then a command, which runs while they are masked. The host itself releases them afterwards, even if the
 * command is terminated: the console may be gone by then, and a masked engine that crashes would not start again. A
 * mask in /run leaves the admin's own policy-rc.d alone, and if everything else fails, the next boot clears it.
 */
const HOLD = `
services=$1
shift
systemctl mask --runtime --quiet $services || exit
trap : HUP INT TERM
"$@"
code=$?
trap "" PIPE
systemctl unmask --runtime --quiet $services && exit "$code"
`;

/** The same step, which starts none of the services. */
function holding(step: Step): Step {
  const { action } = step;
  if (action.kind !== 'command') return step;
  const argv = ['/bin/sh', '-c', HOLD, 'minime-hold', HELD_BACK.join(' '), ...action.argv];
  return { ...step, action: { ...action, argv } };
}

export function packageSteps(
  host: Pick<Inspection, 'node' | 'distribution' | 'packages'>,
  archives?: NodeArchives,
): Step[] {
  const { node, distribution, packages } = host;
  const installed = async (probe: Probe) => {
    const there = await ask(probe, distribution.installed(packages.wanted));
    const all = packages.wanted.every((name) => there.includes(name));
    return all && (await findInterruptedInstall(probe, distribution)) === null;
  };
  const held = (probe: Probe) => testPath(probe, '-e', '/run/systemd/system/corosync.service');
  const installsNode = packages.node?.way === 'package' || packages.node?.way === 'stream';
  const names = packages.missing.length === 0 ? packages.wanted : packages.missing;
  return [
    commandStep(node, 'packages', 'refresh', 'Fetch package lists', {
      argv: distribution.refresh(),
      done: async (probe) => (await installed(probe)) && (!installsNode || (await hasNode(probe))),
      verify: false,
      // One of many package sources may be down without being needed here. If it is needed, the download
      // fails.
      mayFail: true,
      timeoutMs: 300_000,
    }),
    ...repairSteps(node, 'packages', distribution, packages.cutOff).map(holding),
    ...(packages.node === undefined ? [] : nodeSteps(node, packages.node, distribution, archives)),
    commandStep(node, 'packages', 'download', `Download ${names.join(', ')}`, {
      argv: distribution.download(names),
      reason: distribution.reason,
      done: installed,
      verify: false,
      timeoutMs: 1_800_000,
    }),
    holding(
      commandStep(node, 'packages', 'install', `Install ${names.join(', ')}`, {
        argv: distribution.install(names),
        reason: distribution.reason,
        done: installed,
        interruptible: false,
        timeoutMs: 1_800_000,
      }),
    ),
    commandStep(node, 'packages', 'release', 'Release services that an interrupted installation holds back', {
      argv: ['systemctl', 'unmask', '--runtime', ...HELD_BACK],
      done: async (probe) => !(await held(probe)),
    }),
  ];
}
