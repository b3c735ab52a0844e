import type { Command } from 'commander';
import { MinimeError } from '../../../contract/errors.ts';
import { printable } from '../../../contract/printable.ts';
import type { CopyDecision, CopyEntry, NamedCopy } from '../../../contract/vm/copies.ts';
import { allTold } from '../../cluster/history/note.ts';
import { unreadableFinding } from '../../copies/findings.ts';
import { vmwareSightings } from '../../copies/locate.ts';
import { configOf, type Host } from '../../host.ts';
import { catchUp } from '../../store/catchUp.ts';
import { kvmCopyId } from '../../store/register/entry.ts';
import { entryPath, ownRecord } from '../../store/register/entryFiles.ts';
import { lastSeenVms } from '../../wanted/vmLists.ts';
import { decideCopy, previewCopyDecision } from '../copy-actions/decideCopy.ts';
import { adminHere } from './admin.ts';
import { answer, type HostContext, type JsonFlag, jsonOption } from './backup/context.ts';
import { copiesLines, copiesOfVm, listCopies } from './copiesList.ts';
import { exitCodes } from './exitCodes.ts';

interface DecisionFlags {
  host: string;
  copy?: string;
  yes?: boolean;
}

export function addCopiesCommands(program: Command, context: HostContext): void {
  const copies = program
    .command('copies')
    .description('which copy of a VM is the VM, after a restore or a move');
  copies
    .command('list')
    .description('the VMs that were restored or moved, with their copies on all hosts')
    .option(...jsonOption)
    .action(async (flags: JsonFlag) => {
      const { entries, problems } = await readRecord(context.host);
      const vms = await listCopies(context.host, entries);
      const lines = [...vms.flatMap(copiesLines), ...problems].map((line) => printable(line));
      const text = lines.length === 0 ? 'No VM has an entry in the record of copies.' : lines;
      answer(
        context,
        flags,
        { vms, problems },
        text,
        problems.length === 0 ? exitCodes.done : exitCodes.partly,
      );
    });
  const addDecision = (usage: string, what: CopyDecision['what'], description: string): Command =>
    copies
      .command(usage)
      .description(description)
      .requiredOption('--host <name>', 'the host that has the copy; for a copy on KVM, run the command there')
      .option('--copy <id>', 'the ID of the copy, from `list`, if that host has several')
      .option('--yes', 'do it; without this, only show what it would lose')
      .action((vm: string, flags: DecisionFlags) => decide(context, what, vm, flags));
  addDecision(
    'choose <vm>',
    'choose',
    'make an outdated or disputed copy the VM; the others become outdated',
  );
  addDecision('remove <vm>', 'discard', 'undefine or unregister an outdated copy; its disks stay');
}

async function readRecord(host: Host): Promise<{ entries: CopyEntry[]; problems: string[] }> {
  const { nodeName } = await configOf(host);
  const problems = (await catchUp(host))
    ? []
    : [`Too few hosts answer, so ${nodeName} may have missed a restore or a move.`];
  const { entries, unreadable } = await ownRecord(host);
  for (const [uuid, error] of unreadable)
    problems.push(unreadableFinding(nodeName, await entryPath(host, uuid), error).title);
  // An entry has the name of its last order.
  const seen = [
    ...(await host.hypervisor.vms().catch(() => [])).map((vm) => ({
      ...vm,
      id: kvmCopyId(vm.spec.copyMark),
    })),
    ...(await vmwareSightings(host)),
    ...[...(await lastSeenVms(host)).values()].map((vm) => ({ ...vm, id: vm.copyId })),
  ];
  const renamed = (entry: CopyEntry): CopyEntry => ({
    ...entry,
    name:
      seen.find(({ uuid, id }) => uuid === entry.uuid && id === entry.current?.copy.id)?.name ?? entry.name,
  });
  return {
    entries: [...entries.values()].filter(({ current }) => current !== undefined).map(renamed),
    problems,
  };
}

async function decide(
  context: HostContext,
  what: CopyDecision['what'],
  vm: string,
  flags: DecisionFlags,
): Promise<void> {
  const { host, terminal } = context;
  const copy = await findCopy(host, await findEntry(host, vm), flags);
  const { notes, generation } = await previewCopyDecision(host, { copy, what });
  for (const note of notes) terminal.output.write(`${printable(note)}\n`);
  if (flags.yes !== true) return answer(context, {}, undefined, 'Nothing was changed. To do it, add --yes.');
  await decideCopy(host, { copy, what, generation, by: await adminHere(host) });
  await allTold(host);
  const done = `The copy of ${copy.name} on ${copy.host} ${what === 'choose' ? 'is the VM now' : 'was removed'}.`;
  answer(context, {}, undefined, printable(done));
}

async function findEntry(host: Host, vm: string): Promise<CopyEntry> {
  const { entries, problems } = await readRecord(host);
  const named = entries.filter(({ uuid, name }) => uuid === vm.toLowerCase() || name === vm);
  if (named.length > 1)
    throw ambiguous(
      `${named.length} VMs are called ${vm}.`,
      `Give one of their UUIDs: ${named.map(({ uuid }) => uuid).join(', ')}.`,
    );
  if (named[0] !== undefined) return named[0];
  throw notFound(`The record of copies has no VM ${vm}.`, problems.join(' '));
}

async function findCopy(host: Host, entry: CopyEntry, flags: DecisionFlags): Promise<NamedCopy> {
  const { uuid, name, copies, silentHosts } = await copiesOfVm(host, entry);
  const there = copies.filter((copy) => copy.host === flags.host && copy.id === (flags.copy ?? copy.id));
  if (there.length > 1)
    throw ambiguous(
      `${flags.host} has ${there.length} copies of ${name}.`,
      `Add --copy with one of: ${there.map(({ id }) => id).join(', ')}`,
    );
  if (there[0] !== undefined) return { id: there[0].id, host: flags.host, uuid, name };
  throw notFound(
    `${flags.host} reports no copy of ${name}${flags.copy === undefined ? '' : ` with the ID ${flags.copy}`}.`,
    silentHosts.includes(flags.host) ? 'It is off, or does not answer.' : undefined,
  );
}

const ambiguous = (message: string, remedy: string): MinimeError =>
  new MinimeError({ kind: 'invalid-input', message, remedy });

const notFound = (message: string, cause: string | undefined): MinimeError =>
  new MinimeError({
    kind: 'not-found',
    message,
    cause,
    remedy: '"vmcl copies list" shows the VMs and their copies.',
  });
