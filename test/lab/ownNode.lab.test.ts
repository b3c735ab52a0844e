import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, test, vi } from 'vitest';
import * as deployment from '../../electron/console/deploy/index.ts';
import { readNodeArchives } from '../../electron/console/deploy/own-node/archives.ts';
import { openVmcl } from '../../electron/console/sessions/openVmcl.ts';
import { hostPaths } from '../../src/contract/hostPaths.ts';
import { prepareMachine } from '../../src/provision/prepareMachine.ts';
import { giveNode } from '../support/nodeArchive.ts';
import { Report } from './deployment/admin.ts';
import { DeploymentSite, members } from './deployment/site.ts';

/* The life of a host that runs on a Node.js of Minime's own. Each test continues where the one before has ended. */
const both = ['n1', 'n2'];
let site: DeploymentSite;
let resources: deployment.HostResources;
beforeAll(async () => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-node-'));
  await giveNode(folder);
  site = await DeploymentSite.open({ name: process.env.MINIME_LAB ?? 'ownnode', hosts: both.length });
  resources = { ...site.admin.resources, nodeArchives: await readNodeArchives(folder) };
  return () => Promise.all([site.close(), rm(folder, { recursive: true })]);
});

const context = (report = new Report()): deployment.DeployContext => ({
  ...site.admin.context(report),
  resources,
});
const sh = async (script: string, host = 'n1'): Promise<string> =>
  (await site.lab.exec(host, ['sh', '-ec', script])).trim();
const nodeOfAgent = (host = 'n1'): Promise<string> =>
  sh('readlink /proc/$(systemctl show --value --property=MainPID minime-agent)/exe', host);
const clusterOf = async (names: readonly string[]): Promise<deployment.ClusterRef> => ({
  clusterId: (JSON.parse(await sh(`cat ${hostPaths.hostConfig}`)) as { clusterId: string }).clusterId,
  members: members(names),
});
const becomeArch = (): Promise<string> => sh('rm /etc/os-release; echo ID=arch >/etc/os-release');

test('a host of an unknown distribution becomes a single host once it has the tools', async () => {
  const node = { name: 'n1', hostId: 'n1', remote: site.admin.remote('n1') };
  await becomeArch();
  await expect(deployment.setUpAlone(node, context())).rejects.toThrow('n1 lacks mkfs.xfs');
  expect(await site.admin.traces('n1')).toEqual(site.bare.get('n1'));
  await sh('apt-get update; apt-get install --yes --no-install-recommends xfsprogs perl');
  expect(await deployment.reviewAlone(node, context())).toMatchObject([{ id: 'node-own' }]);
  await deployment.setUpAlone(node, context());
  expect(await nodeOfAgent()).toBe(hostPaths.node);
});

test('it keeps that Node in a cluster, where an update renews it', async () => {
  await sh('ln -sf ../usr/lib/os-release /etc/os-release');
  await deployment.deploy(site.admin.spec(both), context());
  expect([await nodeOfAgent(), await nodeOfAgent('n2')]).toEqual([hostPaths.node, '/usr/bin/node']);
  const differs = () => deployment.programDiffers(deployment.probeOf(site.admin.remote('n1')), resources);
  expect(await differs()).toBe(false);
  // Stands for the Node of an earlier release.
  await sh(`cp ${hostPaths.node} /opt/earlier
    printf '#!/bin/sh\\n[ "$1" = -p ] || exec /opt/earlier "$@"\\necho 18.19.0\\n' >/opt/wrapper
    chmod 755 /opt/wrapper; mv /opt/wrapper ${hostPaths.node}`);
  expect(await differs()).toBe(true);
  await deployment.updateHostProgram(await clusterOf(both), context());
  expect(await differs()).toBe(false);
  expect(await nodeOfAgent()).toBe(hostPaths.node);
});

test('a host that has lost its Node says so, and an update brings it back', async () => {
  const remote = site.admin.remote('n2');
  await sh('apt-get purge --yes nodejs; systemctl restart minime-agent || :', 'n2');
  const programChecks = {
    differs: async () => false,
    nodeProblem: () => deployment.nodeProblem(deployment.probeOf(remote)),
  };
  const options = {
    consoleVersion: resources.version,
    isReadOnly: false,
    programChecks,
    signal: context().signal,
  };
  expect(
    await openVmcl(remote, options, {
      onHeard: vi.fn<() => void>(),
      onSection: vi.fn<() => void>(),
      onBroken: vi.fn<() => void>(),
    }),
  ).toMatchObject({
    kind: 'unusable',
    error: { cause: 'No Node.js is installed.' },
  });
  await deployment.updateHostProgram(await clusterOf(both), context());
  expect(await nodeOfAgent('n2')).toBe('/usr/bin/node');
});

test('it keeps it when the cluster shrinks, and loses it with the removal', async () => {
  await deployment.shrink(await clusterOf(both), 'n1', context());
  expect(await nodeOfAgent()).toBe(hostPaths.node);
  expect(await sh('command -v node corosync || true', 'n2')).toBe('');
  await becomeArch();
  await deployment.removeCluster(await clusterOf(['n1']), context());
  expect(await sh('find /usr/lib /etc -maxdepth 1 -name minime')).toBe('');
});

test('the Node stays if other hosts keep their backups there', async () => {
  const remote = site.admin.remote('n1');
  await deployment.setUpAlone({ name: 'n1', hostId: 'n1', remote }, context());
  const program = resources.files.find(({ path }) => path === hostPaths.program)?.bytes ?? Buffer.of();
  await prepareMachine(remote, { folder: '/var/tmp/backups', program, publicKey: 'ssh-ed25519 AAAAother' });
  const report = new Report();
  await deployment.removeCluster(await clusterOf(['n1']), context(report));
  expect(report.findings).toMatchObject([{ id: 'packages-kept' }]);
  expect(await sh('ls /usr/lib/minime')).toBe('node');
  expect(await sh(`${hostPaths.node} /root/.minime/vmcl-*.cjs version`)).toContain(resources.version);
});
