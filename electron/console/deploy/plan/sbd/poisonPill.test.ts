import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { execute } from '../../execute/execute.ts';
import { SBD_AREA } from '../../facts/sbdHeader.ts';
import { deployedCluster } from '../../testing/deployedCluster.ts';
import { specOf } from '../../testing/specs.ts';
import { inOrder } from '../step.ts';
import { deploymentSteps } from '../steps.ts';
import { createSteps, slotSteps } from './poisonPill.ts';

const context = {
  signal: new AbortController().signal,
  reporter: { step: () => undefined, finding: () => undefined },
};
/** Slots of n1 and n2, and timeouts of 5 and 10 s. */
const header = readFileSync(join(import.meta.dirname, '../../testing/fixtures/poison-pill.bin'));

/**
 * Plans the disk anew, after the hosts have got a second path to it: the default timeouts are longer then.
 * Returns the arguments with which it was initialised.
 */
async function planWithMultipath(sbdIs: 'active' | 'inactive'): Promise<string[]> {
  const { design, hosts } = deployedCluster(specOf(2));
  const leader = hosts[0];
  if (leader === undefined) throw new Error('the cluster has hosts');
  let content = header;
  leader.answer = (argv) => {
    if (argv[0] === 'sh') return { stdout: Buffer.concat([content], SBD_AREA).toString('hex') };
    if (argv[0] === 'systemctl') return { stdout: `${sbdIs}\n` };
    if (argv[0] !== 'sbd') return undefined;
    content = Buffer.from(header);
    content.writeUInt32BE(15, 16);
    content.writeUInt32BE(30, 28);
    return {};
  };
  await execute(createSteps({ ...design, timing: { watchdogS: 15, msgwaitS: 30 } }), context);
  return leader.commands.filter((command) => command.startsWith('sbd '));
}

it('leaves a poison-pill disk alone while SBD uses it, since SBD would ignore the new one until it restarts', async () => {
  expect(await planWithMultipath('active')).toEqual([]);
});

it('initialises a poison-pill disk with other timeouts again while SBD is stopped', async () => {
  expect(await planWithMultipath('inactive')).toEqual(['sbd -d /dev/disk/by-id/sbd -1 15 -4 30 create']);
});

it('gives a slot to each host that has none, one after the other', async () => {
  const { design, hosts } = deployedCluster(specOf(4));
  const content = Buffer.concat([header], SBD_AREA);
  let slots = 2;
  hosts[0].answer = (argv) => {
    if (argv[0] === 'sh') return { stdout: content.toString('hex') };
    if (argv[0] !== 'sbd') return undefined;
    content.write(`\u0001${argv.at(-1)}`, 512 * (1 + 2 * slots++));
    return {};
  };
  await execute(slotSteps(design), context);
  expect(hosts.flatMap(({ commands }) => commands).filter((command) => command.startsWith('sbd '))).toEqual([
    'sbd -d /dev/disk/by-id/sbd allocate n3',
    'sbd -d /dev/disk/by-id/sbd allocate n4',
  ]);
});

it('starts SBD only when the disk is initialised and all hosts have their slots', () => {
  const ids = inOrder(deploymentSteps(deployedCluster(specOf(2)).design, context.signal)).map(({ id }) => id);
  expect(ids.filter((id) => /format\/poison-pill|engine\/start/.test(id))).toEqual([
    'n1/format/poison-pill-0',
    'n1/format/poison-pill-0-slot-n1',
    'n1/format/poison-pill-0-slot-n2',
    'n1/engine/start',
    'n2/engine/start',
  ]);
});
