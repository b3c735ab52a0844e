import { toErrorInfo } from '../../../../src/contract/errors.ts';
import { type DeployContext, type Node, throwIfAborted } from '../context.ts';
import { execute } from '../execute/execute.ts';
import { testPath } from '../facts/answers.ts';
import { type Probe, probeOf } from '../facts/probe.ts';
import { firewallsOf } from '../firewall/firewall.ts';
import { WITNESS_PORT } from '../plan/firewall.ts';
import { commandStep, type Step } from '../plan/step.ts';
import { QNETD } from '../plan/witness.ts';
import { inPart } from './recordIntent.ts';
import type { Situation } from './situation.ts';

const UNIT = 'corosync-qnetd.service';

/** Takes the cluster off its former witnesses. One that cannot be cleaned does no harm, and is only reported. */
export async function cleanFormerWitnesses(
  { formerWitnesses, after }: Situation,
  context: DeployContext,
): Promise<void> {
  for (const { address, hostId = '' } of formerWitnesses) {
    const report = (cause: string): void =>
      context.reporter.finding({
        id: 'witness-not-cleaned',
        severity: 'info',
        subject: address,
        title: `${address} is no longer the witness, but could not be cleaned.`,
        cause,
        remedy: `If it still exists and serves no other cluster, run there: systemctl disable --now ${UNIT}`,
      });
    const remote = context.hosts.get(hostId);
    try {
      if (remote === undefined) report('It is not among the connected hosts.');
      else await clean({ name: address, hostId, remote }, after.clusterName, context);
    } catch (error) {
      throwIfAborted(context.signal);
      report(toErrorInfo(error).message);
    }
  }
}

async function clean(node: Node, clusterName: string, context: DeployContext): Promise<void> {
  const probe = probeOf(node.remote, context.signal);
  const certificate = `${QNETD}/cluster-${clusterName}.crt`;
  const forget = commandStep(node, 'wipe', 'certificate', `Delete the certificate of ${clusterName}`, {
    argv: ['rm', '--force', '--', certificate],
    done: async () => !(await testPath(probe, '-e', certificate)),
  });
  // The witness keeps the certificate of each cluster that it has signed a key for.
  const certificates = await probe.output('find', QNETD, '-name', 'cluster-*.crt');
  const servesOthers = certificates.split('\n').some((path) => path !== '' && path !== certificate);
  await execute(inPart('witness', [forget, ...(servesOthers ? [] : await stopSteps(node, probe))]), context);
}

async function stopSteps(node: Node, probe: Probe): Promise<Step[]> {
  const always = { done: () => Promise.resolve(false), verify: false };
  const closings = (await firewallsOf(probe)).flatMap((firewall) => {
    const rules = firewall.rules.filter(({ isOurs, first }) => isOurs && first === WITNESS_PORT);
    if (rules.length === 0) return [];
    return commandStep(node, 'clean', firewall.id, `Close the port of the witness, in ${firewall.title}`, {
      argv: ['sh', '-ec', firewall.commands('remove', rules).join('\n')],
      interruptible: false,
      ...always,
    });
  });
  const argv = ['systemctl', 'disable', '--now', UNIT];
  return [commandStep(node, 'clean', 'qnetd', 'Stop the witness for good', { argv, ...always }), ...closings];
}
