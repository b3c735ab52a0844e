import { createHash, randomBytes } from 'node:crypto';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { version } from '../../package.json' with { type: 'json' };
import { buildHostProgram } from '../../scripts/build/hostProgram.ts';
import type { HostStatus } from '../../src/contract/host-api/hostState.ts';
import { MiB } from '../../src/util/units.ts';
import { LabConsole } from '../support/labConsole.ts';
import type { EsxiHost } from './esxi/host.ts';
import { Lab } from './lab.ts';
import { bootsOf, bootsOnEsxi } from './runningGuests.ts';
import { buildEarlierRelease, firstWithSingleHosts, openEarlierConsole } from './update/earlierRelease.ts';
import { linux, repository, VmwareLab } from './vmware/vmwareLab.ts';

/** The last release sets up a single host with ESXi hosts, and this one continues its work. The tests build on each other. */

const name = process.env.MINIME_LAB ?? 'update';
const slot = 'scsi0:0';
let site: VmwareLab;
let e1: EsxiHost;
let e2: EsxiHost;
/** The SHA-256 of the disk of `files`, by restore point. */
const sums = new Map<string, string>();

/** Resolves with how much of the disk was read. */
async function changeAndBackUp(): Promise<string | undefined> {
  await e1.write('files', slot, (sums.size + 1) * MiB, randomBytes(MiB));
  const point = await site.backUp('files');
  await site.tidy();
  sums.set(
    point.name,
    createHash('sha256')
      .update(await e1.read('files', slot))
      .digest('hex'),
  );
  return point.disks[0]?.read.what;
}

const sections = async () => (await site.json<HostStatus>('status')).sections;

async function settings() {
  const { backups, vmware } = await sections();
  // A release may probe the hosts again.
  const hosts = vmware?.settings.hosts.map(({ probe: _probe, probeWanted: _wanted, ...host }) => host);
  return { backups: backups?.settings, vmware: { ...vmware?.settings, hosts } };
}

async function update(): Promise<void> {
  const console_ = await LabConsole.open(site.lab);
  try {
    await console_.addHosts();
    await console_.until('the host reports', ({ hosts }) =>
      hosts.every(({ sections }) => sections.cluster !== undefined && sections.system !== undefined),
    );
    await console_.confirmMembers();
    const clusterId = (await console_.view(linux)).sections.cluster?.id ?? '';
    const { id: reviewed } = await console_.call('deploy.reviewUpdate', { clusterId });
    const { operationId } = await console_.call('deploy.updateHostProgram', { clusterId, reviewed });
    const { state, error } = await console_.finished(operationId);
    expect({ state, error }).toEqual({ state: 'done' });
  } finally {
    await console_.close();
  }
}

beforeAll(async () => {
  await buildHostProgram('out/host/vmcl.cjs');
  await buildEarlierRelease(firstWithSingleHosts);
  site = await VmwareLab.start(name, { hosts: 2 }, (lab) => openEarlierConsole(lab, firstWithSingleHosts));
  e1 = site.site.host('e1');
  e2 = site.site.host('e2');
});
afterAll(() => Lab.down(name));

test('the earlier release protects ESXi hosts, backs up a VM, and prepares a move', async () => {
  expect((await sections()).system?.vmclVersion).toBe(firstWithSingleHosts.version);
  for (const host of [e1, e2]) await site.add(host);
  await site.probes();
  await site.lab.addVm(linux, { name: 'db', autostart: true });
  await site.lab.startVm(linux, 'db');
  await e1.addVm({ name: 'files' });
  await e1.addVm({ name: 'web', guest: 'records', autostart: true });
  await e2.addVm({ name: 'mover', guest: 'records' });
  await site.protect('web');
  expect(await changeAndBackUp()).toBe('all');
  await site.sees('mover');
  await site.prepare('mover');
  await site.move('mover', 'ready', 300);
});

test('the update keeps the settings, and restarts no VM', async () => {
  const before = await settings();
  await update();
  await site.sees('web');
  expect((await sections()).system?.vmclVersion).toBe(version);
  expect(await settings()).toMatchObject(before);
  expect(await bootsOf(site.lab, 'db')).toHaveLength(1);
  expect(await bootsOnEsxi(e1, 'web')).toHaveLength(1);
});

test('the next backup reads only changes, and the points of both releases come back exactly', async () => {
  expect(await changeAndBackUp()).toBe('changes');
  for (const [point, sum] of sums) {
    const into = (await site.lab.exec(linux, ['mktemp', '--directory'])).trim();
    const what = [`--point=${point}`, `--into=${into}`, '--format=raw'];
    await site.vmcl('backup', 'restore', 'files', '-r', repository, ...what);
    expect(await site.lab.exec(linux, ['sha256sum', `${into}/files-sda.raw`])).toContain(sum);
  }
});

test('the prepared move is switched', async () => {
  await site.switchOver(e2, 'mover');
  expect((await e2.vms()).map((vm) => vm.name)).not.toContain('mover');
});

test('the ESXi hosts are still protected', async () => {
  await e1.powerCut();
  await site.runsOn(e2, 'web');
  expect(await bootsOnEsxi(e2, 'web')).toHaveLength(2);
  expect([e1, e2].flatMap((host) => [...host.refused(), ...host.destroyed()])).toEqual([]);
});
