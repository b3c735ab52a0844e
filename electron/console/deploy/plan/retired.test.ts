import { expect, it } from 'vitest';
import type { Manifest } from '../../../../src/contract/host-api/manifest.ts';
import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import { execute } from '../execute/execute.ts';
import { deployedCluster } from '../testing/deployedCluster.ts';
import { specOf } from '../testing/specs.ts';
import { isRemovalOfFiles, retiredOf } from './retired.ts';
import { deploymentSteps } from './steps.ts';

const { signal } = new AbortController();
const context = { signal, reporter: { step: () => undefined, finding: () => undefined } };
const unit = 'minime-sync.timer';
const old = [`/etc/systemd/system/${unit}`, '/etc/libvirt/hooks/qemu.d/minime'];
const manifestWith = (paths: string[], units: string[]): Manifest => ({
  ...{ format: 1, clusterId: 'c1', vmclVersion: '0.0.1', writtenAt: 0, packages: [], units },
  files: paths.map((path) => ({ path, mode: '0644' })),
});

it('never retires what belongs to others, or what hosts have stored', () => {
  const paths = [
    '/etc/corosync/authkey',
    '/etc/minime/../passwd',
    '/var/lib/minime/policy.json',
    '/etc/minimed',
  ];
  const before = manifestWith(paths, ['corosync.service', 'minime-x --all']);
  expect(retiredOf(before, { files: [], units: [] })).toEqual({ files: [], units: [] });
});

it('removes old units and files, and lists them in the manifest until then', async () => {
  const { design, hosts } = deployedCluster(specOf(2));
  const [[remote], [host]] = [hosts, design.hosts];
  if (remote === undefined || host === undefined) throw new Error('the cluster has hosts');
  host.existing.manifest = manifestWith(old, [unit]);
  const there = new Set([unit, ...old]);
  remote.answer = (argv) => {
    if (argv[0] === 'rm' || argv[1] === 'disable') for (const word of argv) there.delete(word);
    const isQuestion = argv.includes('minime-test') || argv[1] === 'is-active';
    return isQuestion ? { code: there.has(argv.at(-1) ?? '') ? 0 : 1 } : undefined;
  };
  const steps = deploymentSteps(design, signal).filter(({ node }) => node === host.node);
  const listed = () => remote.files.get(hostPaths.manifest)?.content.toString();

  await execute(
    steps.filter(({ id }) => id.includes(`/files${hostPaths.manifest}`) || id.includes('/retired-unit/')),
    context,
  );
  expect([...there]).toEqual(old);
  for (const name of [`"${unit}"`, ...old]) expect(listed()).toContain(name);

  await execute(steps.filter(isRemovalOfFiles), context);
  expect([...there]).toEqual([]);
  expect(remote.commands).toContain('systemctl daemon-reload');
  for (const name of [unit, ...old]) expect(listed()).not.toContain(name);
});
