import { execFileSync } from 'node:child_process';
import { toErrorInfo } from '../../src/contract/errors.ts';
import { ensureImage } from '../lab/image/image.ts';
import { Lab } from '../lab/lab.ts';
import { withLock } from '../lab/lock.ts';
import { hostName, lockPath, releases } from '../lab/names.ts';
import { requirePrerequisites } from '../lab/prerequisites.ts';
import { deployedKey } from '../lab/snapshot/key.ts';
import { isKept, keepLab, removeSnapshots, restoreLab } from '../lab/snapshot/snapshot.ts';
import { createState } from '../lab/state.ts';
import { isHealthy } from './goodOrder.ts';
import { LabConsole } from './labConsole.ts';

/** A lab, and a console that is connected to its hosts. */
export interface OpenLab {
  lab: Lab;
  console_: LabConsole;
}

interface Wanted {
  name: string;
  hosts: number;
}

const say = (line: string): void => console.error(line);
const [release] = releases;

/** Builds what is out of date, so that a suite can be run by itself. */
export function buildProduct(): void {
  execFileSync(process.execPath, ['scripts/build.mjs', '--quiet'], { stdio: 'inherit' });
}

/** New hosts, without a cluster. */
export const openBareLab = async (wanted: Wanted & { selfTests?: boolean }): Promise<OpenLab> =>
  await connected(await Lab.fresh({ ...wanted, onProgress: say }));

/**
 * Hosts with a deployed cluster, which the console knows. The hosts are deployed only once, and kept: later calls
 * switch copies of them on, which takes half a minute and little work for the processor. If that is not possible, for
 * whatever reason, the hosts are deployed as usual.
 */
export async function openDeployedLab(wanted: Wanted): Promise<OpenLab> {
  await requirePrerequisites();
  buildProduct();
  try {
    const image = await ensureImage(release, say);
    const snapshot = await deployedKey(image, wanted.hosts);
    const waiting = (): void => say('Waiting for another process that is deploying a lab to keep it.');
    await withLock(lockPath('deployed'), waiting, async () => {
      if (!(await isKept(snapshot))) await makeSnapshot(wanted, image.key, snapshot);
    });
    return await openKept(wanted, snapshot);
  } catch (error) {
    say(`There are no kept hosts, so new ones are deployed: ${toErrorInfo(error).message}`);
  }
  return await connected(await Lab.fresh({ ...wanted, onProgress: say }), (console_) => console_.deploy());
}

async function makeSnapshot({ name, hosts }: Wanted, image: string, snapshot: string): Promise<void> {
  say('Deploying hosts that will be kept.');
  await Lab.down(name, say);
  const names = Array.from({ length: hosts }, (_, index) => hostName(index + 1));
  await createState({ name, image, release, hosts: names, cutLinks: [], partition: [] });
  const { console_ } = await connected(await Lab.up({ name, hosts, onProgress: say }), async (console_) => {
    await console_.deploy();
    await hurryElection(console_.lab, true);
  });
  await console_.close();
  await keepLab(name, snapshot);
}

async function openKept({ name, hosts }: Wanted, snapshot: string): Promise<OpenLab> {
  try {
    const lab = await restoreLab(name, snapshot, say);
    return await connected(lab, async (console_) => {
      await console_.until('the hosts are healthy', (now) => isHealthy(now, hosts));
      await console_.confirmMembers();
      await hurryElection(lab, false);
    });
  } catch (error) {
    // The next call makes a new snapshot, unless another lab runs from this one.
    await Lab.down(name, say);
    await removeSnapshots();
    throw error;
  }
}

/** Connects a console to the hosts. If `prepare` fails, nothing is left of either. */
async function connected(
  lab: Lab,
  prepare: (console_: LabConsole) => Promise<unknown> = async () => undefined,
): Promise<OpenLab> {
  let console_: LabConsole | undefined;
  try {
    console_ = await LabConsole.open(lab);
    await console_.addHosts();
    await prepare(console_);
    return { lab, console_ };
  } catch (error) {
    await console_?.close();
    await lab.down();
    throw error;
  }
}

/**
 * When all hosts of a cluster are switched on, Pacemaker waits 20 s for hosts that boot more slowly, since it would
 * fence them. Kept hosts do not wait, and do not fence until all are there.
 */
async function hurryElection(lab: Lab, hurry: boolean): Promise<void> {
  const set = (name: string, ...value: string[]): Promise<string> =>
    lab.exec('n1', ['crm_attribute', '--type', 'crm_config', '--name', name, ...value]);
  await set('dc-deadtime', ...(hurry ? ['--update', '2s'] : ['--delete']));
  await set('stonith-enabled', '--update', String(!hurry));
}
