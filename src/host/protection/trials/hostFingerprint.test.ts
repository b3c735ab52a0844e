import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { FakeHost } from '../../testing/fakeHost.ts';
import { hostFingerprintOf } from './hostFingerprint.ts';

let folder = '';
let fake: FakeHost;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-fingerprint-'));
  fake = new FakeHost(folder);
});
afterEach(() => rm(folder, { recursive: true }));

const mount = (at: string, fsType: string) => ({ folder: at, fsType, source: 'nas:/vms', readOnly: false });

it('a host is another one for trials once shared storage is gone, unless it is mounted on demand', async () => {
  fake.mounts = [mount('/nfs', 'nfs4')];
  const before = await hostFingerprintOf(fake.host);
  fake.mounts = [];
  const without = await hostFingerprintOf(fake.host);
  expect(without).not.toBe(before);
  fake.mounts = [mount('/net', 'autofs'), mount('/net/nas', 'nfs4')];
  expect(await hostFingerprintOf(fake.host)).toBe(without);
});

it('a host is another one for trials after each change of its packages or secrets', async () => {
  const before = await hostFingerprintOf(fake.host);
  fake.host.hypervisor.trials.surroundings = async () => 'changed';
  expect(await hostFingerprintOf(fake.host)).not.toBe(before);
});
