import { Lab } from '../lab/lab.ts';
import { confirmDifferences } from '../lab/like/differences.ts';
import type { Committed } from '../lab/real-guest/database.ts';
import { LabConsole } from '../support/labConsole.ts';
import { passedSelfTests } from '../support/selfTests.ts';
import { Admin } from './admin.ts';
import { detail, labName, step } from './steps.ts';
import { travel } from './travel.ts';

/** The steps of `npm run demo`. */

const home = 'n1';
const guest = 'ledger';
const copy = 'ledger-restored';

async function journey(lab: Lab, console_: LabConsole): Promise<void> {
  const admin = await step('Deploy a cluster', () => Admin.deploy(console_));
  await step('Wait until each host has tested itself', () =>
    passedSelfTests(console_, [...console_.hostIds.keys()]),
  );

  const vm = await step(`Start the guest ${guest} on ${home}`, async () => {
    await lab.addVm(home, { name: guest, real: true }, detail);
    const started = await admin.start(home, guest);
    detail('It runs, and its definition is on the quorum disk.');
    await lab.guests.database(home, guest).untilWriting();
    detail('It has booted, and commits a row to its database every second.');
    return started;
  });

  const committedOn = async (node: string): Promise<Committed> => {
    const committed = await lab.guests.database(node, guest).untilWriting();
    detail(`The rows 1 to ${committed.last} are committed.`);
    return committed;
  };
  const check = async (node: string, name: string, committed: Committed): Promise<void> => {
    const database = lab.guests.database(node, name);
    await database.untilWriting();
    await database.check(committed);
    detail(
      `The database of ${name} on ${node} is intact, and the rows 1 to ${committed.last} are unchanged.`,
    );
  };

  await step('Add a repository', () => admin.addRepository());
  await step('Back it up', () => admin.backUp(home, vm));
  await step('Back it up again', async () => {
    const { disks } = await admin.backUp(home, vm);
    const why = disks.find(({ readAll }) => readAll !== undefined)?.readAll;
    if (why !== undefined) throw new Error(`The backup was not incremental: ${why}`);
  });

  const cut = await step(`Cut the power of ${home}`, async () => {
    const committed = await committedOn(home);
    const at = Date.now();
    await lab.kill(home);
    return { committed, at };
  });
  const node = await step('Wait until the guest runs on another host', async () => {
    const host = await admin.awaitFailover(vm, home, cut.at);
    detail(`${host} has restarted it.`);
    await check(host, guest, cut.committed);
    return host;
  });

  const backup = await step(`Back it up on ${node}`, async () => {
    const committed = await committedOn(node);
    return { committed, point: await admin.backUp(node, vm) };
  });
  await step('Test whether that restore point boots', () => admin.testBoot(node, vm, backup.point));
  await step(`Restore it as the new VM ${copy}`, () => admin.restoreAsNew(node, vm, backup.point, copy));
  await step('Check the restored database', () => check(node, copy, backup.committed));
}

await travel(async (app, like) => {
  const lab = await step(`Start three hosts${like === undefined ? '' : ` like ${like}`}`, () =>
    Lab.fresh({ name: labName, hosts: 3, like, selfTests: true, onProgress: detail }),
  );
  if (like !== undefined) {
    await step('Check how they differ from Debian', async () => {
      const found = await confirmDifferences(like, (argv) => lab.exec(home, argv));
      detail(`${home} has ${found.join(', ')}.`);
    });
  }
  await journey(lab, await LabConsole.open(lab, app));
});
