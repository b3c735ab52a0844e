import { createInterface } from 'node:readline';
import type { Command } from 'commander';
import { goingOnAlone, goingOnWithoutPartner } from '../../../contract/cluster/lastVote.ts';
import { watchdogTestTimes, watchdogVerdict } from '../../../contract/cluster/watchdogTest.ts';
import { MinimeError, toErrorInfo } from '../../../contract/errors.ts';
import { listed } from '../../../contract/listed.ts';
import { noVmware } from '../../../contract/vmware/vmwareSettings.ts';
import { lossesIfOff } from '../../../health/site/replicaLosses.ts';
import { confirmFence } from '../../actions/drill/confirmOff.ts';
import { fenceTest, requireFenceable } from '../../actions/drill/fenceTest.ts';
import { planWatchdogTest, watchdogTest } from '../../actions/drill/watchdogTest.ts';
import { requireOffline } from '../../adapters/linux/pacemaker/fencing.ts';
import { allTold } from '../../cluster/history/note.ts';
import { readVmwareSettings } from '../../cluster/vmware-access/settings.ts';
import type { Host } from '../../host.ts';
import { readReplicasSection, replicatedOnEsxi } from '../../replicas/status.ts';
import { withdrawPledge } from '../../store/pledging.ts';
import { poll } from '../../store/voters.ts';
import { confirmOff } from '../../vmware/failover/admin.ts';
import { adminHere } from './admin.ts';
import type { Terminal } from './context.ts';
import { exitCodes } from './exitCodes.ts';
import { untilStopped } from './untilStopped.ts';

/** Commands that do the same as the console's Overview, for when no console is available. */
export function addFencing(
  program: Command,
  host: Host,
  finish: (exitCode: number) => void,
  { input, output }: Terminal,
): void {
  const mustBeTyped = async (target: string): Promise<void> => {
    if ((await firstLine(input)).trim() !== target) throw notConfirmed(target);
  };

  program
    .command('disarm', { hidden: true })
    .description('tell the other hosts that Pacemaker stops; run by systemd')
    .action(async () => {
      await withdrawPledge(host);
      finish(exitCodes.done);
    });
  program
    .command('confirm-off <host>')
    .description(
      'confirm that a host is off that could not be fenced or does not come back: its VMs start elsewhere',
    )
    .action(async (target: string) => {
      // What keeps the list from being read must not keep a Linux host from being confirmed.
      const { hosts } = await readVmwareSettings(host).catch(() => noVmware);
      const isVmware = hosts.some(({ name }) => name === target);
      const state = await host.engine.state().catch(() => undefined);
      // Otherwise an admin who has mistyped the name would be told to power off the host that runs.
      if (!isVmware && state !== undefined) requireOffline(target, state);
      const losses = await replicaLosses(host, target).catch((error: unknown) => [
        `What replicated VMs would lose is not known: ${toErrorInfo(error).message}`,
      ]);
      for (const line of losses) output.write(`${line}\n`);
      const { quorate = true, members = [] } = state ?? {};
      if (!quorate && members.length > 1)
        output.write(`${members.length > 2 ? goingOnAlone : goingOnWithoutPartner}\n`);
      output.write(
        `If ${target} still runs, its VMs run twice. That destroys shared disks; with replicas, the writes of one side are lost.\n` +
          `Power ${target} off, and check that it really is off. Then type its name to confirm: `,
      );
      await mustBeTyped(target);
      const by = await adminHere(host);
      if (isVmware) await confirmOff(host, { target, by });
      const { stillMissing } = isVmware ? {} : await confirmFence(host, target, by);
      output.write(`${target} counts as fenced.\n`);
      if (stillMissing !== undefined)
        output.write(`This host gets quorum once you have done the same for ${listed(stillMissing)}.\n`);
      await allTold(host);
      finish(exitCodes.done);
    });

  program
    .command('fence <host>')
    .description('reset another host that is up but does not answer; its protected VMs restart elsewhere')
    .action(async (target: string) => {
      requireFenceable(target, await host.engine.state());
      output.write(
        `The cluster resets ${target} at once, without a shutdown. All VMs on it go down, as in a power failure.\n` +
          `Those that are protected restart on other hosts. Type ${target} to confirm: `,
      );
      await mustBeTyped(target);
      const onProgress = (message: string): void => void output.write(`${message}\n`);
      const by = await adminHere(host);
      const { ok, problem } = await untilStopped((signal) =>
        fenceTest(host, target, { signal, onProgress, by }),
      );
      output.write(
        ok
          ? `${target} was fenced.\n`
          : `${target} was not fenced. ${[problem?.title, problem?.cause, problem?.remedy].filter((part) => part !== undefined).join(' ')}\n`,
      );
      await allTold(host);
      finish(ok ? exitCodes.done : exitCodes.failed);
    });

  program
    .command('test-watchdog <host>')
    .description('have the watchdog of another host, which must run no VM, reset it, and measure the time')
    .action(async (target: string) => {
      const { limitS, patienceS } = watchdogTestTimes((await planWatchdogTest(host, target)).timeoutS);
      output.write(
        `${target} stops feeding its watchdog, and is reset without a shutdown. The test passes if that takes less than ${limitS} s.\n` +
          `If no reset comes within ${patienceS} s, SBD reboots it. Type ${target} to confirm: `,
      );
      await mustBeTyped(target);
      const onProgress = (message: string): void => void output.write(`${message}\n`);
      const by = await adminHere(host);
      const result = await untilStopped((signal) => watchdogTest(host, target, { signal, onProgress, by }));
      const { title, cause, remedy } = watchdogVerdict(target, result);
      for (const line of [title, cause, remedy]) if (line !== undefined) output.write(`${line}\n`);
      finish(result.outcome === 'passed' ? exitCodes.done : exitCodes.failed);
    });
}

/** Empty if the input ends first. */
async function firstLine(input: Terminal['input']): Promise<string> {
  const lines = createInterface({ input });
  try {
    for await (const line of lines) return line;
    return '';
  } finally {
    lines.close();
  }
}

const notConfirmed = (target: string): MinimeError =>
  new MinimeError({
    kind: 'invalid-input',
    message: 'Nothing was done.',
    cause: `The name that was typed is not ${target}.`,
  });

async function replicaLosses(host: Host, target: string): Promise<string[]> {
  const own = await readReplicasSection(host);
  if (Object.keys({ ...own.settings.vms, ...own.settings.vmware }).length === 0) return [];
  const { answers } = await poll(host, 'members', async (other) =>
    other === own.host ? own : await host.peers.call(other, 'replica.list', {}, { timeoutMs: 3000 }),
  );
  const onEsxi = (await replicatedOnEsxi(host)).flatMap(({ name, from, replica }) =>
    from === target ? { name, lossS: replica.lossS } : [],
  );
  return lossesIfOff(target, [...answers.values()], onEsxi);
}
