import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { libvirtPaths } from '../../adapters/linux/libvirt/paths.ts';
import { unknownSpec } from '../../ports/hypervisor.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { resultOf } from './report.ts';

it('hides the servers, pools, networks and other hosts of the site, also without their domain', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-report-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const pools = vi.spyOn(libvirtPaths, 'pools', 'get').mockReturnValue(folder);
  onTestFinished(() => pools.mockRestore());
  for (const pool of ['payroll', 'default']) await writeFile(join(folder, `${pool}.xml`), '');
  const fake = new FakeHost(folder);
  fake.config.dispatch = { port: 7790, hosts: { 'bern.acme.example': ['storage-link', '10.0.0.2'] } };
  fake.mounts = [
    { folder: '/mnt/tax office', fsType: 'nfs4', source: 'nas1.acme.example:/vms', readOnly: false },
    { folder: '/vms', fsType: 'zfs', source: 'lake/vms', readOnly: false },
  ];
  fake.thinPools = async () => [{ name: '/dev/acme/slim', volumes: [], size: 1, free: 1 }];
  const disks = [{ source: { kind: 'network', protocol: 'rbd', name: 'reef/ledger' } }];
  const nics = [{ kind: 'network', network: 'sales' }];
  fake.host.hypervisor.vms = async () => [{ name: 'web', spec: { ...unknownSpec, disks, nics } }];
  const names = ['Payroll', 'bern', 'storage-link', 'NAS1', 'lake', 'slim', 'reef', 'sales', 'web'];
  const cause = `${names.join(': ')} fail in /mnt/tax office/a after the default of 10 s.`;
  const steps = [{ step: 'backup', outcome: 'failed', milliseconds: 1, cause }];
  const { report, failed } = await resultOf(fake.host, { fingerprint: 'a', steps });
  expect(report.steps[0].cause).toBe(
    `${names.map(() => 'NAME').join(': ')} fail in PATH after the default of 10 s.`,
  );
  expect(failed[0].cause).toBe(cause);
});
