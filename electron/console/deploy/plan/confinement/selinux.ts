import { MinimeError } from '../../../../../src/contract/errors.ts';
import { hostPaths } from '../../../../../src/contract/hostPaths.ts';
import type { Node } from '../../context.ts';
import type { Probe } from '../../facts/probe.ts';
import { AGENT_UNIT } from '../../hostFiles.ts';
import { commandStep, type Step } from '../step.ts';

const MODULE = '/usr/lib/minime/minime.cil';
/** A copy of the module, made last. Without it, a step that was cut off before the restarts would count as done. */
const LOADED = `${hostPaths.state}/loaded.cil`;
/** A disk that was just formatted for scratch files has no label. What is on it belongs to running VMs, and keeps theirs. */
const RELABELLED = [
  ['-R', '/usr/lib/minime', hostPaths.command],
  ['-i', '/var/lib/libvirt/minime-scratch'],
] as const;
/** These get their domains when they start. VMs keep their connections to the socket. */
const RESTARTED = ['minime-heartbeat.service', 'minime-restore-points.socket', AGENT_UNIT];
/** semodule links the whole policy again. */
const TIMEOUT_MS = 900_000;
const NOT_FOUND = 127;

/** Also while it is permissive, since it may be enforcing tomorrow. */
export const hasSelinux = async (probe: Probe): Promise<boolean> =>
  (await probe.exec('selinuxenabled')).code === 0;

const isListed = (modules: string): boolean => /^minime(\s|$)/m.test(modules);

export function selinuxStep(node: Node, units: readonly string[]): Step {
  const script = [
    `rm -f ${LOADED}`,
    `semodule --install ${MODULE}`,
    ...RELABELLED.map((args) => `restorecon ${args.join(' ')}`),
    'systemctl daemon-reload',
    `systemctl try-restart ${units.filter((unit) => RESTARTED.includes(unit)).join(' ')}`,
    `cp ${MODULE} ${LOADED}`,
  ];
  return commandStep(
    node,
    'files',
    'confinement/selinux',
    "Load Minime's module for SELinux, and label its files",
    {
      argv: ['sh', '-ec', script.join('\n')],
      done: async (probe) => {
        const [wanted, loaded] = await Promise.all([probe.text(MODULE), probe.text(LOADED)]);
        if (wanted === null || wanted !== loaded) return false;
        const wrong = await Promise.all(
          RELABELLED.map((args) => probe.output('restorecon', '-n', '-v', ...args)),
        );
        return (
          !wrong.join('').includes('Would relabel') &&
          isListed(await probe.output('semodule', '--list-modules'))
        );
      },
      reason: (output) => output.trim().split('\n')[0],
      interruptible: false,
      timeoutMs: TIMEOUT_MS,
    },
  );
}

/** Also if SELinux was switched off since. Then there may be no policy to list. */
export async function selinuxRemovalSteps(node: Node, probe: Probe): Promise<Step[]> {
  const { code, stdout } = await probe.exec('semodule', '--list-modules');
  const mayHaveIt = code === 0 ? isListed(stdout) : code !== NOT_FOUND && (await hasSelinux(probe));
  if (!mayHaveIt) return [];
  await mustServeNoVm(node, probe);
  return [
    commandStep(node, 'clean', 'confinement/selinux', "Remove Minime's module for SELinux", {
      argv: ['semodule', '--remove', 'minime'],
      done: async (now) => !isListed(await now.output('semodule', '--list-modules')),
      interruptible: false,
      timeoutMs: TIMEOUT_MS,
    }),
  ];
}

/** A process loses all its rights with the module that defines its domain. So here even a test boot, which `mustHaveCopiedDisks` lets pass, must end first. */
async function mustServeNoVm({ name: host }: Node, probe: Probe): Promise<void> {
  const servers = await probe.output(
    'systemctl',
    'list-units',
    '--no-legend',
    '--state=running',
    'minime-restore-points@*',
  );
  if (servers.trim() === '') return;
  throw new MinimeError({
    kind: 'busy',
    host,
    message: `Nothing was removed, because a VM on ${host} runs from a restore point.`,
    cause: "It would lose its disks together with Minime's module for SELinux.",
    remedy: 'Wait until its restore or test boot has ended, then try again.',
  });
}
