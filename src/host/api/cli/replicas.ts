import { type Command, InvalidArgumentError } from 'commander';
import { MinimeError } from '../../../contract/errors.ts';
import { inSentences } from '../../../contract/finding.ts';
import { printable } from '../../../contract/printable.ts';
import {
  lossInWords,
  lossOfOldDisks,
  lossOfReplica,
  type ReplicaChange,
  type ReplicasSection,
  type ReplicaWish,
  replicaChangeSchema,
  shortestIntervalS,
  shortestVmwareIntervalS,
  usualLossS,
  wishFor,
} from '../../../contract/vm/replicas.ts';
import { discardOldDisks, startReplica } from '../../actions/vms/replicaActions.ts';
import { readStartStates } from '../../actions/vms/startStates.ts';
import { allTold } from '../../cluster/history/note.ts';
import { keptVms } from '../../cluster/vmware-access/keptVms.ts';
import { utcTime } from '../../copies/words.ts';
import { nodeNameOf } from '../../host.ts';
import { changeReplicaSettings } from '../../replicas/changeSettings.ts';
import { hasLeftVmware } from '../../replicas/generation.ts';
import { heldReplicas, oldDisks } from '../../replicas/records.ts';
import { replicaSettings } from '../../replicas/settings.ts';
import { replicaTrouble, replicatedOnEsxi } from '../../replicas/status.ts';
import { type NamedVm } from '../../store/register/entry.ts';
import { pollReplicas } from '../../store/voters.ts';
import { acceptLoss } from '../../vmware/acceptLoss.ts';
import { adminHere } from './admin.ts';
import { answer, type HostContext, type JsonFlag, jsonOption } from './backup/context.ts';
import { knownVms, stateLines } from './startStates.ts';

interface AddFlags {
  every?: number;
  mayLose?: number;
  to?: string;
  folder?: string;
}

function seconds(text: string): number {
  const [, number, unit = 's'] = /^(\d+) ?(s|m|min|h|d)?$/.exec(text.trim()) ?? [];
  if (number === undefined) throw new InvalidArgumentError('Give a time like 30s, 5min, 2h or 1d.');
  return Number(number) * ({ m: 60, min: 60, h: 3600, d: 86_400 }[unit] ?? 1);
}

export function addReplicaCommands(program: Command, context: HostContext): void {
  const { host } = context;
  const say = (...lines: string[]): void =>
    answer(
      context,
      {},
      undefined,
      lines.map((line) => printable(line)),
    );
  const change = async (wanted: ReplicaChange, text: string): Promise<void> => {
    const read = replicaChangeSchema.safeParse(wanted);
    if (!read.success)
      throw new MinimeError({
        kind: 'invalid-input',
        message: read.error.issues.map(({ message }) => message).join(' '),
      });
    await changeReplicaSettings(host, read.data, await adminHere(host));
    await allTold(host);
    say(text);
  };
  const unchanged = 'Nothing was changed. To do it, add --yes.';
  const yes = ['--yes', 'do it; without this, only show what it would lose'] as const;
  const replica = program
    .command('replica')
    .description('copies of local disks on another host, from which a VM can start without shared storage');

  replica
    .command('list')
    .description('the replicated VMs of all hosts, and what each would lose')
    .option(...jsonOption)
    .action(async (flags: JsonFlag) => {
      const { answers, silent } = await pollReplicas(host);
      const hosts = [...answers.values()].sort((one, other) => one.host.localeCompare(other.host));
      const { vms, vmware } = await replicaSettings(host);
      const lines = [
        ...(await Promise.all(
          Object.entries({ ...vmware, ...vms }).map(async ([uuid, wish]) =>
            !(uuid in vms) && (await hasLeftVmware(host, uuid))
              ? `${wish.name}: It is on KVM now, and has no replica there.`
              : lineOf(uuid, wish, hosts),
          ),
        )),
        ...hosts.flatMap((each) =>
          each.old.map(
            ({ name, files, until, keptBecause }) =>
              `${name}: ${each.host} keeps ${files.join(', ')} ${keptBecause === undefined ? `until ${utcTime(until)}` : `because ${keptBecause}`}.`,
          ),
        ),
      ];
      answer(
        context,
        flags,
        { hosts, silent: [...silent.keys()] },
        [...(lines.length === 0 ? ['No VM is replicated.'] : lines), ...silent.values()].map((line) =>
          printable(line),
        ),
      );
    });
  replica
    .command('add <vm>')
    .description('replicate a VM of this host, or of an ESXi host that it looks after; or change how')
    .option('--every <time>', 'the interval; 10s at first, or 5min on ESXi', seconds)
    .option(
      '--may-lose <time>',
      'a failover that would lose more waits for an admin; 5min or three intervals at first',
      seconds,
    )
    .option('--to <host>', 'the host for the replica; "any" lets Minime choose')
    .option('--folder <path>', 'for a VM on ESXi whose replica is on a Linux host: where its disks go')
    .action(async (given: string, { every, mayLose, to, folder }: AddFlags) => {
      const {
        uuid,
        name,
        host: from,
      } = named<NamedVm & { host?: string }>(
        given,
        [...(await keptVms(host)), ...(await host.hypervisor.vms())],
        'VM',
      );
      if (from === undefined && folder !== undefined)
        throw new MinimeError({
          kind: 'invalid-input',
          message: `${name} is on KVM, so its replica gets the paths of its disks.`,
          remedy: 'Leave --folder out.',
        });
      const before = wishFor(await replicaSettings(host), { uuid, from });
      const intervalS =
        every ?? before?.intervalS ?? (from === undefined ? shortestIntervalS : shortestVmwareIntervalS);
      const wish = {
        name,
        intervalS,
        mostLossS:
          mayLose ??
          (before === undefined || before.mostLossS === usualLossS(before.intervalS)
            ? usualLossS(intervalS)
            : before.mostLossS),
        peer: to === 'any' ? undefined : (to ?? before?.peer),
      };
      await change(
        from === undefined
          ? { vms: { [uuid]: wish } }
          : {
              vms: {},
              vmware: {
                [uuid]: {
                  ...wish,
                  folder: folder ?? (wish.peer === before?.peer ? before?.folder : undefined),
                },
              },
            },
        `${name} is being replicated. "vmcl replica list" shows how far that is.`,
      );
      if (from === undefined && to === (await nodeNameOf(host)))
        say(
          `It is on ${to} itself, so its replica goes there only once it has left. To let Minime choose, give "--to any".`,
        );
    });
  replica
    .command('remove <vm>')
    .description('end the replication of a VM, and delete its replica')
    .option(...yes)
    .action(async (given: string, flags: { yes?: boolean }) => {
      const { vms, vmware } = await replicaSettings(host);
      // The settings keep the name from before a renaming, which another VM may have now.
      const sections = [...(await pollReplicas(host)).answers.values()];
      const sent = sections.flatMap((each) => each.sent);
      const wishes = Object.entries({ ...vmware, ...vms }).map(([uuid, wish]) => ({
        uuid,
        name: sent.find((each) => each.uuid === uuid)?.name ?? wish.name,
      }));
      const { uuid, name } = named(given, wishes, 'replicated VM');
      const hasMoved = !(uuid in vms) && (await hasLeftVmware(host, uuid));
      if (!hasMoved) context.terminal.output.write(`${printable(lossOfReplica({ uuid, name }, sections))}\n`);
      if (flags.yes !== true) return say(`The replica of ${name} would be deleted.`, unchanged);
      await change(
        { vms: uuid in vms ? { [uuid]: null } : {}, vmware: vmware?.[uuid] && { [uuid]: null } },
        `${name} is no longer replicated.`,
      );
    });
  replica
    .command('limit <MiB/s>')
    .description('how much each host may send; 0 for no limit')
    .action((rate: string) => change({ vms: {}, limit: Number(rate) }, 'The limit is set.'));
  replica
    .command('states <vm>')
    .description('all that a VM can start from: replicas, old disks, restore points and vaults')
    .option(...jsonOption)
    .action(async (given: string, flags: JsonFlag) => {
      const vm = named(given, await knownVms(host), 'record of');
      const found = await readStartStates(host, { uuid: vm.uuid, withBackups: true });
      answer(
        context,
        flags,
        found,
        stateLines(vm, found, host.clock.now()).map((line) => printable(line)),
      );
    });
  replica
    .command('start <vm>')
    .description(
      'start a VM that is down or has lost its disks from its replica on this host, whatever that loses; for one on ESXi, run it on the keeper',
    )
    .option(
      '--old-disks <id>',
      'start from these disks from before a failover instead; "vmcl replica states" has their ID',
    )
    .option(...yes)
    .action(async (given: string, flags: { yes?: boolean; oldDisks?: string }) => {
      const { uuid, name } = named<NamedVm>(
        given,
        [
          ...(await replicatedOnEsxi(host)),
          ...Object.entries((await replicaSettings(host)).vmware ?? {}).map(([id, wish]) => ({
            ...wish,
            uuid: id,
          })),
          ...(await heldReplicas.all(host)),
          ...(await oldDisks.all(host)),
        ],
        'replica of',
      );
      const state = { uuid, oldDisks: flags.oldDisks };
      const onEsxi = await acceptLoss(host, state);
      const { lossS, warning } = onEsxi ?? (await startReplica(host, state));
      if (flags.yes !== true)
        return say(
          `${name} would lose up to ${lossInWords(lossS)} of its last writes.`,
          ...(warning === undefined ? [] : [warning]),
          unchanged,
        );
      await (onEsxi === undefined ? startReplica : acceptLoss)(host, {
        ...state,
        acceptedS: lossS,
        by: await adminHere(host),
      });
      await allTold(host);
      say(
        `${name} ${onEsxi === undefined ? 'runs, and has lost' : 'starts if its host has room and no rule forbids that, and loses'} up to ${lossInWords(lossS)}.`,
      );
    });
  replica
    .command('discard <vm>')
    .description('give up the disks that a VM had on this host before its failover')
    .option(...yes)
    .action(async (given: string, flags: { yes?: boolean }) => {
      const { uuid, name, sets } = named(given, await oldDisks.all(host), 'old disks of');
      const loss = lossOfOldDisks({ uuid, name }, [...(await pollReplicas(host)).answers.values()]);
      if (flags.yes !== true)
        return say(loss, ...sets.flatMap(({ disks }) => disks.map(({ file }) => file)), unchanged);
      await discardOldDisks(host, uuid, await adminHere(host));
      await allTold(host);
      say(loss, 'They are given up.');
    });
}

function named<T extends NamedVm>(given: string, all: readonly T[], what: string): T {
  const [found, ...others] = all.filter(({ uuid, name }) => uuid === given.toLowerCase() || name === given);
  if (found === undefined)
    throw new MinimeError({
      kind: 'not-found',
      message: `This host has no ${what} ${given}.`,
      remedy:
        '"vmcl status" and "vmcl replica list" show which host has. For a VM on ESXi, run this on the host that looks after VMware.',
    });
  if (others.some(({ uuid }) => uuid !== found.uuid))
    throw new MinimeError({
      kind: 'invalid-input',
      message: `Several VMs are called ${given}.`,
      remedy: 'Give its UUID.',
    });
  return found;
}

function lineOf(uuid: string, wish: ReplicaWish, hosts: readonly ReplicasSection[]): string {
  for (const { host, sent, onEsxi, settings } of hosts) {
    const vm = sent.find((each) => each.uuid === uuid);
    if (vm === undefined) continue;
    const found = onEsxi?.[uuid];
    if (found?.isFenced === true || (found?.lossS !== undefined && vm.lossS === undefined))
      return `${vm.name}: ${vm.from} ${found.isFenced ? 'is off' : 'does not answer'}. ${found.lossS === undefined ? 'No replica could start.' : `Its replica on ${found.host} would lose ${lossInWords(found.lossS)}.`}`;
    const trouble = replicaTrouble(wishFor(settings, vm) ?? wish, vm);
    return [
      `${vm.name} on ${vm.from ?? host}:`,
      vm.lossS !== undefined && `Its replica on ${vm.peer} would lose ${lossInWords(vm.lossS)}.`,
      vm.copying && `Copying to ${vm.copying.to}, ${Math.floor(100 * vm.copying.share)} %.`,
      vm.diskFault === undefined
        ? ((trouble && inSentences(trouble)) ?? vm.error?.message)
        : inSentences({ ...vm.diskFault, title: vm.diskFault.message }),
      ...(vm.warnings ?? []),
    ]
      .filter(Boolean)
      .join(' ');
  }
  const { host: holder, lossS: lostS } = hosts.flatMap(({ onEsxi }) => onEsxi?.[uuid] ?? [])[0] ?? {};
  if (lostS !== undefined)
    return `${wish.name}: Its host cannot read it. Its replica on ${holder} would lose ${lossInWords(lostS)}.`;
  const replicas = hosts.flatMap(({ host, held }) =>
    held
      .filter((each) => each.uuid === uuid)
      .map(({ lossS, obstacle }) =>
        lossS === undefined
          ? ` ${host}: ${obstacle}.`
          : ` Its replica on ${host} would lose ${lossInWords(lossS)}.`,
      ),
  );
  return `${hosts.flatMap(({ held }) => held).find((each) => each.uuid === uuid)?.name ?? wish.name}: No host that answers is sending it.${replicas.join('')}`;
}
