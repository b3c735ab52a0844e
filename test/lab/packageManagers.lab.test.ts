import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { alonePackages } from '../../electron/console/deploy/alone/alonePackages.ts';
import type { Distribution } from '../../electron/console/deploy/distributions/distribution.ts';
import { rhel } from '../../electron/console/deploy/distributions/rhel.ts';
import { suse } from '../../electron/console/deploy/distributions/suse.ts';
import { execute } from '../../electron/console/deploy/execute/execute.ts';
import { ask } from '../../electron/console/deploy/facts/ask.ts';
import { hostNodes } from '../../electron/console/deploy/facts/hostNodes.ts';
import { describeDistribution } from '../../electron/console/deploy/facts/osRelease.ts';
import { probeOf } from '../../electron/console/deploy/facts/probe.ts';
import { programDiffers, readHostResources } from '../../electron/console/deploy/index.ts';
import { readNodeArchives } from '../../electron/console/deploy/own-node/archives.ts';
import { nodeFindings } from '../../electron/console/deploy/plan/packages/nodeFindings.ts';
import { withoutPackages } from '../../electron/console/deploy/plan/packages/nodePlan.ts';
import { nodeSteps } from '../../electron/console/deploy/plan/packages/nodeSteps.ts';
import {
  needsOf,
  type PackagePlan,
  planPackages,
} from '../../electron/console/deploy/plan/packages/packagePlan.ts';
import { packageSteps } from '../../electron/console/deploy/plan/packages/packages.ts';
import { planPurge, purgeSteps } from '../../electron/console/deploy/removal/purge.ts';
import { buildHostProgram } from '../../scripts/build/hostProgram.ts';
import { isNewEnough } from '../../src/provision/findNode.ts';
import { prepareMachine } from '../../src/provision/prepareMachine.ts';
import { giveNode } from '../support/nodeArchive.ts';
import { Report } from './deployment/admin.ts';
import { ChrootHost, ensureRoot } from './package-managers/chrootHost.ts';

let root: string;
beforeAll(async () => {
  root = await ensureRoot();
});

const { signal } = new AbortController();
const context = () => ({ signal, reporter: new Report() });

function plan(host: ChrootHost, family: Distribution): Promise<PackagePlan> {
  const needs = needsOf({ method: 'sbd-disk', devices: [], watchdog: 'none' }, family);
  return planPackages(probeOf(host), host.node, family, needs, signal);
}

async function install(
  host: ChrootHost,
  distribution: Distribution,
): Promise<PackagePlan & { done: number }> {
  const packages = await plan(host, distribution);
  const { done } = await execute(packageSteps({ node: host.node, distribution, packages }), context());
  return { ...packages, done };
}

async function remove(host: ChrootHost, family: Distribution, listed: readonly string[]): Promise<Report> {
  const removal = context();
  await execute(purgeSteps(host.node, await planPurge(host.node, family, listed, removal)), removal);
  return removal.reporter;
}

/** The version of the dummy that the real `vmcl` starts. */
const nodeOfVmcl = async (host: ChrootHost): Promise<string> =>
  await host.sh(await readFile('resources/host/bin/vmcl', 'utf8'));

describe.each([
  { tool: 'dnf', family: rhel, source: 'node-22' },
  { tool: 'zypper', family: suse, source: 'suse' },
])('$tool', ({ family, source }) => {
  const hypervisor = async (...more: string[]): Promise<ChrootHost> => {
    const host = await ChrootHost.from(root, source, ...more);
    await host.addWithRpm('base/qemu-img', 'base/qemu-kvm', 'base/openssh-server');
    return host;
  };

  test('installs what it has planned, and needs no repository to repeat or undo that', async () => {
    const host = await hypervisor();
    const before = await host.packages();
    const { added, missing, unavailable } = await install(host, family);
    expect(unavailable).toEqual([]);
    expect(missing).not.toContain('qemu-img');
    expect(added).not.toContain('recommended');
    expect([added.includes('perl'), added.includes('perl-JSON-PP')]).toEqual([
      family === suse,
      family === rhel,
    ]);
    expect(await host.packages()).toEqual([...before, ...added].toSorted());
    expect(await nodeOfVmcl(host)).toMatch(/^22\./);
    await host.run(family.refresh());
    await host.sh('rm -r /srv/* /var/cache/*');
    expect(await install(host, family)).toMatchObject({ done: 0, added: [] });
    await remove(host, family, added);
    expect(await host.packages()).toEqual(before);
  });

  test('removes nothing that something else needs, even if a manifest lists it', async () => {
    const host = await hypervisor();
    const { added } = await install(host, family);
    const planned = purgeSteps(host.node, await planPurge(host.node, family, added, context()));
    await host.addWithRpm('base/application');
    const before = await host.packages();
    await expect(execute(planned, context())).rejects.toThrow('now needed by application');
    expect((await remove(host, family, added)).findings).toMatchObject([
      { cause: 'application would go with them.' },
    ]);
    await remove(host, family, ['qemu-img']);
    await remove(host, family, ['openssh-server']);
    expect(await host.packages()).toEqual(before);
  });

  test('tells a package that does not exist from a query that fails', async () => {
    const host = await hypervisor();
    expect(await ask(probeOf(host), family.offered(['nowhere']))).toEqual(new Map());
    await host.sh('rm -r /srv/base /var/cache/*');
    await expect(plan(host, family)).rejects.toMatchObject({
      info: { cause: expect.stringContaining("'base'") },
    });
    await host.sh('for file in /var/lib/rpm/*; do echo damaged >"$file"; done');
    await expect(remove(host, family, ['sbd'])).rejects.toThrow('cannot be queried');
  });

  test('says why a package cannot be installed', async () => {
    const host = await hypervisor();
    await expect(ask(probeOf(host), family.simulate(['uninstallable']))).rejects.toMatchObject({
      info: { cause: expect.stringContaining('nothing provides') },
    });
    const { stdout, stderr } = await host.exec(family.install(['uninstallable']));
    expect(family.reason(stderr || stdout)).toContain('nothing provides');
  });

  test('accepts a program that was installed without a package', async () => {
    const host = await hypervisor();
    await host.sh('rm /srv/base/noarch/sbd-*; createrepo_c /srv/base');
    expect((await plan(host, family)).unavailable).toEqual(['sbd']);
    await host.sh('cp /usr/bin/true /usr/sbin/sbd');
    expect((await plan(host, family)).unavailable).toEqual([]);
  });

  test('upgrades an old Node.js, which remains the admin’s', async () => {
    const host = await ChrootHost.from(root, 'node-16', 'node-22');
    await host.addWithRpm('node-16/nodejs', 'node-16/nodejs-libs');
    const { node, added } = await install(host, { ...family, nodePackages: ['nodejs'] });
    expect(nodeFindings('n1', node)).toMatchObject([{ id: 'node-upgrade' }]);
    expect(added.join()).not.toContain('nodejs');
    expect(await nodeOfVmcl(host)).toBe('22.19.0');
  });
});

describe('Node.js in the RHEL family', () => {
  test.each([
    ['the newest module stream', ['node-16', 'streams'], '22.20.0', ['node-stream']],
    ['Fedora’s nodejsNN-bin', ['fedora'], '24.13.0', []],
  ])('comes from %s, and goes with the removal', async (_, repositories, version, findings) => {
    const host = await ChrootHost.from(root, ...repositories);
    const { node, added } = await install(host, rhel);
    expect(nodeFindings('n1', node).map(({ id }) => id)).toEqual(findings);
    expect(await nodeOfVmcl(host)).toBe(version);
    await remove(host, rhel, added);
    expect(await host.packages()).toEqual(['filesystem', 'openssh-server']);
  });

  test('is switched to a stream with a warning, if the old one is installed', async () => {
    const host = await ChrootHost.from(root, 'node-16', 'streams');
    await host.addWithRpm('node-16/nodejs', 'node-16/nodejs-libs', 'base/application');
    const { node, added } = await install(host, rhel);
    expect(nodeFindings('n1', node)).toMatchObject([{ id: 'node-upgrade', severity: 'warning' }]);
    expect(added.join()).not.toContain('nodejs');
    expect(await nodeOfVmcl(host)).toBe('22.20.0');
  });

  test('is Minime’s own if there is no stream', async () => {
    const { node, added } = await plan(await ChrootHost.from(root, 'node-16'), rhel);
    expect(node?.way).toBe('own');
    expect(added).not.toContain('nodejs');
  });
});

describe('Node.js without a package', () => {
  const put = (host: ChrootHost, path: string, version: string): Promise<string> =>
    host.sh(
      `mkdir -p "$(dirname ${path})"; printf '#!/bin/sh\\n: >/tmp/ran; echo ${version}\\n' >${path}; chmod 755 ${path}`,
    );

  /** `given`: the version and the script of a Node that the console has as a file. */
  async function provide(host: ChrootHost, given?: { version: string; script?: string }): Promise<string> {
    const folder = await mkdtemp(join(tmpdir(), 'minime-node-'));
    onTestFinished(() => rm(folder, { recursive: true }));
    if (given !== undefined) {
      const { version, script = `echo ${version}` } = given;
      await writeFile(join(folder, 'program'), `#!/bin/sh\n${script}\n`);
      await giveNode(folder, { program: join(folder, 'program'), version });
    }
    const archives = given && (await readNodeArchives(folder));
    await execute(
      nodeSteps(host.node, withoutPackages(await hostNodes(probeOf(host))), null, archives),
      context(),
    );
    return await nodeOfVmcl(host);
  }

  test('is judged alike by host and console', async () => {
    const host = await ChrootHost.from(root);
    const good = ['18.19.0', '18.20.4', '20.0.0', '26.1.0'];
    for (const version of [...good, '8.17.0', '12.22.9', '18.2.0', '18.18.2', '19.0.0']) {
      await put(host, '/usr/bin/node', version);
      const { isUsed } = await hostNodes(probeOf(host));
      expect([version, isUsed, isNewEnough(version)]).toEqual([
        version,
        good.includes(version),
        good.includes(version),
      ]);
    }
  });

  test('is found in other places, and again when that one is gone or too old', async () => {
    const host = await ChrootHost.from(root);
    await put(host, '/usr/bin/node', '12.22.9');
    await put(host, '/root/.nvm/versions/node/v20.1.0/bin/node', '20.1.0');
    await put(host, '/srv/tools/node', '22.1.0');
    await host.sh('ln -s ../../../srv/tools/node /usr/local/bin/node');
    expect(await provide(host)).toBe('22.1.0');
    await host.sh('rm -r /srv/tools');
    expect(await provide(host)).toBe('20.1.0');
    await put(host, '/root/.nvm/versions/node/v20.1.0/bin/node', '16.0.0');
    await expect(provide(host)).rejects.toThrow('No Node.js on n1 can run');
    await put(host, '/usr/bin/node', '24.1.0');
    expect(await provide(host)).toBe('24.1.0');
  });

  test.each([
    'chown 1000 /srv/tools/node',
    'chmod g+w /srv/tools/node',
    'chmod o+w /srv',
    'chown 1000 /srv/links',
    'chmod 2775 /usr/local',
  ])('is not even run after %s', async (change) => {
    const host = await ChrootHost.from(root);
    await put(host, '/srv/tools/node', '22.1.0');
    await host.sh(
      `mkdir /srv/links; ln -s ../tools /srv/links/current; ln -s /srv/links/current/node /usr/local/bin/node; ${change}`,
    );
    expect(await hostNodes(probeOf(host))).toMatchObject({
      good: undefined,
      rejected: [{ state: 'unsafe' }],
    });
    expect(await host.sh('ls /tmp')).not.toContain('ran');
  });

  test('of Minime’s own is replaced only by a newer one that runs', async () => {
    const host = await ChrootHost.from(root);
    expect(await provide(host, { version: '22.2.0' })).toBe('22.2.0');
    expect(await provide(host, { version: '22.1.0' })).toBe('22.2.0');
    await expect(
      provide(host, { version: '22.3.0', script: 'echo no GLIBC_2.28 >&2; exit 1' }),
    ).rejects.toMatchObject({ info: { cause: 'no GLIBC_2.28' } });
    expect(await host.sh('ls /usr/lib/minime/node/bin')).toBe('node');
    expect(await nodeOfVmcl(host)).toBe('22.2.0');
    expect(await provide(host, { version: '22.10.0' })).toBe('22.10.0');
  });
});

test('a host of an unknown distribution is told what it lacks, then runs the host program on a real Node', async () => {
  const host = await ChrootHost.from(root);
  const folder = await mkdtemp(join(tmpdir(), 'minime-node-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await Promise.all([giveNode(folder), buildHostProgram(join(folder, 'vmcl.cjs'), { version: '9.9.9' })]);
  const resources = await readHostResources('resources/host', join(folder, 'vmcl.cjs'), '9.9.9', folder);
  const planned = () => alonePackages(host.node, describeDistribution('ID=arch'), { signal, resources });
  await expect(planned()).rejects.toThrow(/lacks systemd, .*qemu-img and qemu-nbd, mkfs.xfs, Perl/);
  await host.sh(`mkdir -p /run/systemd/system; mv /usr/bin/perl /usr/bin/perl-base
    for name in ip ssh ping qemu-img qemu-nbd mkfs.xfs perl; do ln -sf true /usr/bin/$name; done`);
  const { steps, findings } = await planned();
  expect(findings).toMatchObject([{ id: 'node-own' }]);
  await execute(steps, context());
  for (const { path, mode, bytes } of resources.files)
    await host.run(['sh', '-ec', 'mkdir -p "${1%/*}"; cat >"$1"; chmod "$2" "$1"', 'sh', path, mode], {
      stdin: bytes,
    });
  expect(await host.sh('vmcl version')).toContain('9.9.9');
  expect(await host.sh('perl-base /usr/lib/minime/relay version')).toContain('9.9.9');

  expect(await programDiffers(probeOf(host), resources)).toBe(false);
  await giveNode(folder, { program: '/bin/true', version: '99.0.0' });
  expect(
    await programDiffers(probeOf(host), { ...resources, nodeArchives: await readNodeArchives(folder) }),
  ).toBe(true);

  await prepareMachine(host, {
    folder: '/srv/backups',
    publicKey: 'ssh-ed25519 AAAA',
    program: Buffer.alloc(0),
  });
  expect(await host.sh('cat /root/.ssh/authorized_keys')).toContain(
    'command="/usr/lib/minime/node/bin/node ',
  );
});
