import { MinimeError } from '../../../src/contract/errors.ts';
import type { CopyEntry } from '../../../src/contract/vm/copies.ts';
import { type NamedVm, settled } from '../../../src/host/store/register/entry.ts';
import { changeEntry, readEntry } from '../../../src/host/store/register/register.ts';
import { isCurrent } from '../../../src/host/store/voters.ts';
import { generationOf, otherUuid, web } from '../../../src/host/testing/fakeCluster.ts';
import type { Boot } from '../world/machine.ts';
import type { Program } from '../world/programs.ts';
import type { Trial } from './trial.ts';

/*
 * These functions use the record of copies as the product does. Each change also appends its ID to the name
 * in the entry, which no merge combines, so an entry shows exactly the changes that it descends from.
 */

export const vms: readonly NamedVm[] = [web, { uuid: otherUuid, name: 'db' }];

const changesIn = (entry: CopyEntry | undefined): string[] => entry?.name.split(' ').slice(1) ?? [];

async function checkedRead(trial: Trial, boot: Boot, { host, heard }: Program, vm: NamedVm): Promise<void> {
  const judge = trial.ledgerOf(vm.name).beginRead();
  const wasCurrent = await isCurrent(host);
  const entry = await readEntry(host, vm);
  // By design, a host that is not current and gets no answer takes a VM without an entry to have one copy.
  if (entry === undefined && !wasCurrent && 2 * (heard.size + 1) <= trial.world.machines.length) return;
  const wrong = entry?.rivals.length ? 'has rival generations' : judge(changesIn(entry));
  if (wrong !== undefined) trial.fail(`A read of ${vm.name} on ${boot.machine.name} ${wrong}`);
}

export const read = (trial: Trial, boot: Boot, vm: NamedVm): Promise<boolean> =>
  trial.attempt(boot, 'read', vm.name, (program) => checkedRead(trial, boot, program, vm));

/**
 * Takes the steps of `withOrder`: only the first goes to every host. It replaces any other order at once, so
 * that writers meet more often than in the product.
 */
export function order(trial: Trial, boot: Boot, vm: NamedVm): Promise<boolean> {
  const ledger = trial.ledgerOf(vm.name);
  const own = { id: trial.newId(), cause: 'restore', host: boot.machine.name };
  return trial.attempt(boot, 'order', `${own.id} of ${vm.name}`, async (program) => {
    const step = async (letter: string, edit: (entry: CopyEntry) => CopyEntry): Promise<void> => {
      const id = own.id + letter;
      const everywhere = letter === 'a';
      const judge = ledger.beginRead();
      ledger.writes(id);
      const change = (entry: CopyEntry): CopyEntry => {
        if (changesIn(entry).includes(id)) return entry;
        if (!everywhere && entry.order?.id !== own.id)
          throw new MinimeError({ kind: 'conflict', message: 'Another order has come.' });
        return { ...edit(entry), name: `${entry.name} ${id}` };
      };
      const entry = await changeEntry(program.host, vm, change, { everywhere });
      const wrong = judge(changesIn(entry));
      if (wrong !== undefined) trial.fail(`The change ${id} of ${vm.name} ${wrong}`);
      trial.world.note(`${own.host}: ${id} counts, in epoch ${entry.ballot.epoch}`);
      ledger.counts([id]);
    };
    await checkedRead(trial, boot, program, vm);
    await step('a', (entry) => ({ ...settled(entry, false), order: own }));
    await step('b', (entry) => ({ ...entry, order: { ...own, next: generationOf(own.id, own.host) } }));
    await step('c', (entry) => settled(entry, true));
    await step('d', (entry) => ({ ...entry, order: undefined }));
  });
}
