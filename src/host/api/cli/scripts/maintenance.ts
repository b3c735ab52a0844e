import type { Command } from 'commander';
import { type ErrorInfo, MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import type { FailoverSection } from '../../../../contract/host-api/hostState.ts';
import { isAlone } from '../../../../contract/host-api/manifest.ts';
import type { Moves } from '../../../cluster/run-files/moves.ts';
import { onlineMembers } from '../../../cluster/survey/members.ts';
import { survey } from '../../../cluster/survey/survey.ts';
import { configOf, type Host } from '../../../host.ts';
import { adminHere } from '../admin.ts';
import { type HostContext, type JsonFlag, jsonOption, toNumber } from '../backup/context.ts';
import { exitCodes } from '../exitCodes.ts';
import { askHost, hostNames, sectionOf } from './askHost.ts';
import { isSilence, lookAt, lookEveryMs, untilMoved, type Waiting } from './followMoves.ts';
import { type Ending, type Outcome, type VmOutcome, withOutcome } from './outcome.ts';
import { hostCalled } from './typedNames.ts';

interface Flags extends JsonFlag {
  timeout: number;
  bringHome?: boolean;
}

/** A host that has just booted needs this long at most to join, and to get its quorum disk. */
const returnMs = 5 * 60_000;

export function addMaintenanceCommands(program: Command, context: HostContext): void {
  const { host, terminal } = context;
  const maintenance = program.command('maintenance').description('empty a host, and fill it again');
  const add = (usage: string, description: string, work: typeof leave): Command =>
    maintenance
      .command(usage)
      .description(description)
      .option('--timeout <seconds>', 'stop waiting after this time; the migrations continue', toNumber, 7200)
      .option(...jsonOption)
      .action((typed: string | undefined, flags: Flags) =>
        withOutcome(context, flags, async (outcome) => {
          const config = await configOf(host);
          if (isAlone(config)) throw new MinimeError(noOtherHost);
          const name = hostCalled(typed ?? config.nodeName, await hostNames(host));
          outcome.host = name;
          const told = new Set<string>();
          const onMoves = ({ vms }: Moves): void => {
            for (const { name: vm, to, state } of vms) {
              const line = `Migrating ${vm} to ${to}.\n`;
              if (state !== 'moving' || flags.json === true || told.has(line)) continue;
              told.add(line);
              terminal.error.write(line);
            }
          };
          const waiting = { deadline: host.clock.elapsed() + 1000 * flags.timeout, onMoves };
          return await work(host, name, outcome, waiting, flags);
        }),
      );
  add(
    'enter [host]',
    'put a host, by default this one, into maintenance, and wait until it is empty; exits with 6 if a VM stays',
    enter,
  );
  add(
    'leave [host]',
    'end the maintenance of a host, and wait until its VMs are back; exits with 6 if a running VM stays away',
    leave,
  ).option('--no-bring-home', 'leave its VMs where they are');
}

const isInMaintenance = async (host: Host, name: string): Promise<boolean> =>
  (await sectionOf(host, name, 'policy')).maintenance[name] !== undefined;

async function enter(host: Host, name: string, outcome: Outcome, waiting: Waiting): Promise<Ending> {
  const wasIn = await isInMaintenance(host, name);
  const before = await lookAt(host, name);
  const isMoving = before.moves !== undefined && before.moves.endedAt === undefined;
  outcome.vms = [];
  if (wasIn && before.running.length === 0 && !isMoving)
    return { lines: [`${name} is in maintenance already, and runs no VM.`] };
  await askHost(host, name, 'maintenance.enter', { by: await adminHere(host) });
  outcome.changed = !wasIn;
  const { running, moves } = await untilMoved(host, name, before, () => true, waiting);
  const all = moves?.vms ?? [];
  const left = all
    .filter(({ uuid, state }) => state === 'moved' && !running.some((vm) => vm.uuid === uuid))
    .map(({ uuid, name: vm, to = '' }) => ({ uuid, name: vm, host: to, changed: true }));
  const staying = running.map((vm) => stayed(vm, name, all.find(({ uuid }) => uuid === vm.uuid)?.reason));
  outcome.vms = [...left, ...staying];
  const isEmpty = staying.length === 0;
  return ending(outcome, `${name} is in maintenance, ${isEmpty ? 'and runs no VM' : 'but is not empty'}.`);
}

async function leave(
  host: Host,
  name: string,
  outcome: Outcome,
  waiting: Waiting,
  flags: Flags,
): Promise<Ending> {
  const bringHome = flags.bringHome !== false;
  const { wasIn, away } = await untilBack(host, name, waiting.deadline, bringHome);
  // A second run fetches what the first has left, but not the VMs that an admin has placed elsewhere.
  const wanted = new Set(away.filter(({ chosen }) => wasIn || chosen !== true).map(({ uuid }) => uuid));
  const others = (await onlineMembers(host.engine)).filter((other) => other !== name);
  const { surveys, silent } = await survey(host.peers, host.clock, wanted.size === 0 ? [] : others);
  const sources = surveys.filter(({ running }) => running.some(({ uuid }) => wanted.has(uuid)));
  const before = await Promise.all(
    sources.map(async ({ host: on }) => ({ on, seen: await lookAt(host, on) })),
  );
  const due = before.flatMap(({ on, seen }) =>
    seen.running.filter(({ uuid }) => wanted.has(uuid)).map((vm) => ({ ...vm, on })),
  );
  if (wasIn) {
    // The next call fetches only VMs that run. This one would report each VM that is off elsewhere as a failure.
    await askHost(host, name, 'maintenance.leave', { bringHome: false, by: await adminHere(host) });
    outcome.changed = true;
  }
  let refusal: ErrorInfo | undefined;
  if (due.length > 0)
    await askHost(host, name, 'failback.start', { uuids: due.map(({ uuid }) => uuid) }).catch(
      (error: unknown) => {
        // The other moves have begun all the same.
        refusal = toErrorInfo(error);
        if (refusal.kind !== 'conflict') throw error;
      },
    );
  const after = await Promise.all(
    before.map(({ on, seen }) => untilMoved(host, on, seen, (uuid) => wanted.has(uuid), waiting)),
  );
  const moves = after.flatMap((each) => each.moves?.vms ?? []);
  const home = due.length === 0 ? [] : (await lookAt(host, name)).running;
  const unheard = away.filter(
    ({ uuid, to }) =>
      wanted.has(uuid) && silent.some((one) => one.host === to) && !due.some((vm) => vm.uuid === uuid),
  );
  outcome.vms = [
    ...due.map((vm) =>
      home.some(({ uuid }) => uuid === vm.uuid)
        ? { uuid: vm.uuid, name: vm.name, host: name, changed: true }
        : stayed(vm, vm.on, moves.find(({ uuid }) => uuid === vm.uuid)?.reason ?? refusal?.cause),
    ),
    ...unheard.map((vm) => stayed(vm, vm.to, `${vm.to} does not answer.`)),
  ];
  return ending(outcome, wasIn ? `${name} has left maintenance.` : `${name} is not in maintenance.`);
}

/** A script ends the maintenance right after a reboot, when the host does not know yet which of its VMs are away. */
async function untilBack(
  host: Host,
  name: string,
  deadline: number,
  needsVms: boolean,
): Promise<{ wasIn: boolean; away: NonNullable<FailoverSection['movedAway']> }> {
  const end = Math.min(deadline, host.clock.elapsed() + returnMs);
  for (; ; await host.clock.sleep(lookEveryMs)) {
    try {
      const wasIn = await isInMaintenance(host, name);
      if (!needsVms) return { wasIn, away: [] };
      const { movedAway, rejoined } = await sectionOf(host, name, 'failover');
      if (movedAway !== undefined && rejoined) return { wasIn, away: movedAway };
      throw new MinimeError(notBack(name));
    } catch (error) {
      if (!isSilence(error) || host.clock.elapsed() > end) throw error;
    }
  }
}

function ending(outcome: Outcome, last: string): Ending {
  const vms = outcome.vms ?? [];
  const moved = vms.filter(({ changed }) => changed);
  outcome.changed ||= moved.length > 0;
  return {
    lines: [...moved.map(({ name, host }) => `${name} was migrated to ${host}.`), last],
    exitCode: moved.length === vms.length ? exitCodes.done : exitCodes.partly,
  };
}

const stayed = (
  { uuid, name }: { uuid: string; name: string },
  on: string,
  reason: string | undefined,
): VmOutcome => ({
  uuid,
  name,
  host: on,
  changed: false,
  problem: {
    kind: 'conflict',
    message: `${name} stays on ${on}.`,
    cause: reason?.replace(/\.?$/, '.') ?? `The agent of ${on} has not moved it.`,
    remedy: 'Remove the cause or shut the VM down, then run the command again.',
  },
});

const notBack = (name: string): ErrorInfo => ({
  kind: 'timeout',
  message: `${name} is not ready for its VMs, so nothing was changed.`,
  cause: 'It does not have its quorum disk, which lists them.',
  remedy: 'Look at "vmcl status", then try again. With --no-bring-home, it only leaves maintenance.',
});

const noOtherHost: ErrorInfo = {
  kind: 'conflict',
  message: 'A single host has no maintenance, because no other host could take its VMs.',
  remedy: 'Stop them with "vmcl vm shut-down".',
};
