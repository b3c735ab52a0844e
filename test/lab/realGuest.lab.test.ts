import { afterAll, beforeAll, expect, test } from 'vitest';
import { noteProgress } from '../support/progress.ts';
import { Lab } from './lab.ts';
import type { Committed } from './real-guest/database.ts';

const name = 'realguest';
const vm = 'ledger "7"';
let lab: Lab;
let committed: Committed;

beforeAll(async () => {
  lab = await Lab.fresh({ name, hosts: 1 });
  await lab.addVm('n1', { name: vm, real: true }, noteProgress);
});

afterAll(async () => {
  await Lab.down(name);
});

const database = () => lab.guests.database('n1', vm);

async function boot(): Promise<Committed> {
  await lab.startVm('n1', vm);
  return await database().untilWriting();
}

test('the real guest keeps its committed rows over a power cut', async () => {
  committed = await boot();
  await lab.stopVm('n1', vm);
  expect((await boot()).last).toBeGreaterThan(committed.last);
  await database().check(committed);
});

test('the check finds rows that are missing', async () => {
  await expect(database().check({ ...committed, last: 1_000_000 })).rejects.toThrow(
    'of the rows 1 to 1000000',
  );
});

test('the check finds rows that were lost and written again', async () => {
  await lab.stopVm('n1', vm);
  await lab.guests.remove('n1', vm);
  await lab.exec('n1', ['rm', `/srv/vms/${vm}.qcow2`]);
  await lab.addVm('n1', { name: vm, real: true });
  let now = await boot();
  while (now.last < committed.last) now = await database().untilWriting();
  await expect(database().check(committed)).rejects.toThrow('has lost or changed some of the rows');
});
