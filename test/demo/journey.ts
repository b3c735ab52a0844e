import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { version } from '../../package.json' with { type: 'json' };
import { buildHostProgram } from '../../scripts/build/hostProgram.ts';
import { root } from '../../scripts/build/targets.ts';
import { toErrorInfo } from '../../src/contract/errors.ts';
import { hostLogs } from '../lab/hostLogs.ts';
import { ensureImage } from '../lab/image/image.ts';
import { Lab } from '../lab/lab.ts';
import { releases } from '../lab/names.ts';
import { installPrerequisites, requirePrerequisites, unsuitable } from '../lab/prerequisites.ts';
import type { Committed } from '../lab/real-guest/database.ts';
import { ensureRealGuest } from '../lab/real-guest/disk.ts';
import { LabConsole } from '../support/labConsole.ts';
import { Admin } from './admin.ts';
import { detail, labName, step } from './steps.ts';

/** The steps of the demo. `main.ts` starts this with a temporary folder, and removes that and the lab afterwards. */

const [folder] = process.argv.slice(2);
if (folder === undefined) throw new Error('Start the demo with "npm run demo".');
const hostProgram = join(folder, 'vmcl.cjs');
const logFile = join(root, 'test-results/demo-hosts.log');
const home = 'n1';
const guest = 'ledger';
const copy = 'ledger-restored';

async function prepare(): Promise<void> {
  const beforeLab = { hasLab: false };
  const prerequisites = async (): Promise<void> => {
    if ((await unsuitable()) === undefined) await installPrerequisites(detail);
    await requirePrerequisites();
  };
  await step('Check and install the prerequisites', prerequisites, beforeLab);
  const build = () =>
    Promise.all([buildHostProgram(hostProgram), ensureImage(releases[0], detail), ensureRealGuest(detail)]);
  await step('Build the host program, the image of the hosts, and the guest', build, beforeLab);
}

async function travel(lab: Lab, console_: LabConsole): Promise<void> {
  const admin = await step('Deploy a cluster', () => Admin.deploy(console_));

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

// Without `main.ts`, nobody is left to report to.
process.once('disconnect', () => process.exit(1));

const began = Date.now();
let lab: Lab | undefined;
try {
  await prepare();
  lab = await step('Start three hosts', () => Lab.fresh({ name: labName, hosts: 3, onProgress: detail }));
  // The console keeps its files there.
  process.env.TMPDIR = folder;
  await travel(lab, await LabConsole.open(lab, { version, hostProgram }));
  process.exit(0);
} catch (thrown) {
  const { message, cause, remedy, details } = toErrorInfo(thrown);
  console.log([message, cause, remedy, details].filter((line) => line !== undefined).join('\n'));
  if (lab !== undefined) {
    await mkdir(dirname(logFile), { recursive: true });
    await writeFile(logFile, await hostLogs(lab, began));
    console.log(`The last lines of the hosts' logs are in ${logFile}.`);
  }
  process.exit(1);
}
