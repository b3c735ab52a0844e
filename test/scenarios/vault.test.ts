import { cp, mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { fingerprintsIn } from '../../src/contract/backups/vault.ts';
import { embeddedBucket } from '../../src/contract/console-api/embedded.ts';
import { deleteAllBackups } from '../../src/embedded/backup/embeddedVault.ts';
import { uuidOf } from '../../src/embedded/description.ts';
import { repository, VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import { jobFor } from '../../src/host/api/monitoring/testing/statuses.ts';
import { pack } from '../../src/host/backup/targets/vault/format/zstd.ts';
import { readVaultSettings, saveVault } from '../../src/host/backup/targets/vault/settings.ts';
import { propose, restoreOf, storedVms } from '../../src/ui/features/backups/recovery/proposal.ts';
import { keysForHosts, newSheetKey } from '../../src/vault/keys.ts';

const folder = 'vault://far';
const sheetKey = newSheetKey();
const all = { kind: 'all', except: [] };
const db = { uuid: uuidOf('db'), name: 'db' };
const design = {
  hosts: [{ name: 'e1' }],
  vms: [{ name: 'web', host: 'e1' }],
  linux: { vms: [{ name: 'db', host: 'n2', memory: 2 }] },
};

const setVault = async (site, more) =>
  await site.order('n1', 'vault.set', {
    name: 'far',
    store: embeddedBucket,
    keys: await keysForHosts(sheetKey, site.clock.now()),
    save: true,
    ...more,
  });
const backupsOn = async (site, host) => (await site.order(host, 'status', {})).sections.backups;

// Virtual time waits neither for modules nor for Node's threads. Without these, the library of age computes by itself.
beforeAll(async () => {
  await Promise.all([
    import('../../src/host/backup/worker/vaultWork.ts'),
    import('../../src/host/backup/run/copyToVault.ts'),
    pack(Buffer.alloc(1)),
  ]);
});
beforeEach(() => {
  const spy = vi
    .spyOn(crypto.subtle, 'importKey')
    .mockRejectedValue(new DOMException('', 'NotSupportedError'));
  return () => spy.mockRestore();
});

async function fill(site) {
  site.write('db');
  const settings = {
    repositories: [{ name: 'Main', folder: repository }],
    jobs: [jobFor(all, { repository: 'Main' })],
  };
  await site.order('n1', 'backup.set', { settings, revision: 1, editedBy: 'admin' });
  await site.wait(300);
  const plan = await setVault(site, { from: repository, job: jobFor(all, { name: 'Away', from: 'Main' }) });
  expect(plan).toMatchObject({ mode: 'locked', points: 0, estimate: { first: expect.any(Number) } });
  await site.wait(200);
}

it('a job fills the vault from KVM and VMware, and the sheet brings the site back after an intruder', async () => {
  const copy = await mkdtemp(join(tmpdir(), 'minime-lost-'));
  onTestFinished(() => rm(copy, { recursive: true }));
  await VmwareSite.run(design, async (site) => {
    await fill(site);
    const { vms, repositories, problems } = await backupsOn(site, 'n2');
    expect(vms.at(-1)).toMatchObject({ name: 'db', repository: 'far', last: { seal: { isLocked: true } } });
    expect(repositories[1].vault.stored).toBeGreaterThan(0);
    expect(problems).toEqual([]);
    await expect(site.order('n1', 'vault.remove', { name: 'far' })).rejects.toThrow('Away');
    // The deletion takes real time. Virtual time must stand still meanwhile, or the next backup would be due.
    await deleteAllBackups(site.cluster, site.host('n1'));
    expect((await site.order('n1', 'backup.survey', { folder: repository })).vms).toEqual([]);
    await cp(site.cluster.at('/shared/.bucket'), copy, { recursive: true, preserveTimestamps: true });
  });
  await VmwareSite.run({ hosts: [], vms: [], linux: { name: 'new' } }, async (site) => {
    await site.wait(900);
    await cp(copy, site.cluster.at('/shared/.bucket'), { recursive: true, preserveTimestamps: true });
    expect(await setVault(site, { intruder: site.clock.now() })).toMatchObject({ points: 2, unproven: 0 });
    const stored = storedVms(await site.order('n2', 'backup.survey', { folder, recent: 1 }), 'far');
    const proposal = propose({ stored, lost: stored, present: [], now: site.clock.now() });
    expect(proposal.vms).toMatchObject([{ name: 'db' }, { name: 'web', ofVmware: true }]);
    expect(proposal.site.backups.jobs).toHaveLength(1);
    const [shared] = (await site.order('n1', 'status', {})).sections.system.sharedFolders;
    await mkdir(site.cluster.at(shared));
    await site.ask(
      'n3',
      restoreOf(proposal.vms[0], { folder: shared, starts: true, autostart: true, objects: [] }),
    );
    await site.wait(120);
    expect(site.runsOn('db')).toEqual(['n3']);
  });
});

it('names the VMs of a vault whose copies may all be an intruder’s, and the fingerprints that bring them back', async () => {
  const copy = await mkdtemp(join(tmpdir(), 'minime-lost-'));
  onTestFinished(() => rm(copy, { recursive: true }));
  await VmwareSite.run(design, async (site) => {
    await fill(site);
    await cp(site.cluster.at('/shared/.bucket'), copy, { recursive: true, preserveTimestamps: true });
  });
  await VmwareSite.run({ hosts: [], vms: [], linux: { name: 'new' } }, async (site) => {
    await site.wait(900);
    await cp(copy, site.cluster.at('/shared/.bucket'), { recursive: true, preserveTimestamps: true });
    expect(await setVault(site, { intruder: 1 })).toMatchObject({ points: 2, unproven: 2 });
    const surveyed = async () => (await site.order('n1', 'backup.survey', { folder, recent: 1 })).vms;
    const marked = (await surveyed()).map(({ unusable }) => unusable);
    expect(new Set(marked.map(({ claimedName }) => claimedName))).toEqual(new Set(['db', 'web']));
    await site.wait(150);
    const changedAt = site.clock.now();
    await setVault(site, {
      keys: undefined,
      proofs: marked.flatMap(({ problem }) => fingerprintsIn(problem)),
    });
    expect(new Set((await surveyed()).map(({ name }) => name))).toEqual(new Set(['db', 'web']));
    await site.wait(150);
    expect((await backupsOn(site, 'n1')).repositories.at(-1).vault.probedAt).toBeGreaterThan(changedAt);
  });
});

it('after a failover, the next host builds on the copies, verifies and boots them', async () => {
  await VmwareSite.run(design, async (site) => {
    await fill(site);
    site.cluster.kill('n2');
    await site.wait(400);
    const [host] = site.runsOn('db');
    const [{ name: point }] = (await site.order(host, 'backup.points', { folder, vm: db.uuid })).points;
    for (const request of [
      { kind: 'back-up', repository: 'Main' },
      { kind: 'copy' },
      { kind: 'verify' },
      { kind: 'test-boot', point },
    ]) {
      await site.ask(host, { vm: db, repository: 'far', ...request });
      await site.wait(90);
      const [{ kind, state, error }] = (await backupsOn(site, host)).tasks;
      expect([kind, state, error]).toEqual([request.kind, 'done', undefined]);
    }
    expect((await site.order(host, 'backup.points', { folder, vm: db.uuid })).points).toHaveLength(2);
    await expect(site.order(host, 'backup.delete', { folder, vm: db.uuid, point })).rejects.toThrow(
      'not possible',
    );
  });
});

it('a copy is not sealed with keys that were replaced while it ran', () =>
  VmwareSite.run(design, async (site) => {
    await fill(site);
    await setVault(site, { intruder: 'none' });
    const [host, before] = [site.host('n2'), await readVaultSettings(site.host('n2'), 'far')];
    let saving;
    const onProgress = () => {
      saving ??= saveVault(host, 'far', {
        ...before,
        keys: { ...before.keys, period: before.keys.period + 1 },
      });
    };
    const copy = host.backupWork.do(
      'copy-to-vault',
      { folder: repository, vm: db.uuid, name: 'far', limit: 0.001 },
      { onProgress },
    );
    await expect(site.outcome(copy)).rejects.toThrow('were changed during this copy');
  }));
