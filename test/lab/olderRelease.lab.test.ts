import { afterAll, beforeAll, expect, test } from 'vitest';
import { deploy } from '../../electron/console/deploy/index.ts';
import { Report } from './deployment/admin.ts';
import { DeploymentSite, three } from './deployment/site.ts';

/**
 * All other suites run the newest release. In older ones, package names and versions of the cluster engine
 * differ.
 */
let site: DeploymentSite | undefined;
beforeAll(async () => {
  site = await DeploymentSite.open({
    name: process.env.MINIME_LAB ?? 'older',
    hosts: three.length,
    release: '12',
  });
});
afterAll(() => site?.close());

test('hosts with Debian 12 form a verified cluster', async () => {
  if (site === undefined) throw new Error('it is opened before the test');
  const { admin, lab, expectProven } = site;
  const report = new Report();
  await deploy(admin.spec(three), admin.context(report));
  expectProven(report, three);
  expect(await lab.exec('n1', ['cat', '/etc/debian_version'])).toMatch(/^12\./);
});

test('they judge their cluster on Node 18', async () => {
  const status = await site?.lab.exec('n1', ['vmcl', 'status']);
  expect(status).toContain('warning: Nobody would be notified');
  expect(status).not.toContain('unreachable');
});
