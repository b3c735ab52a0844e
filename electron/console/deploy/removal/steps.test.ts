import { expect, it } from 'vitest';
import { type Finding } from '../../../../src/contract/finding.ts';
import type { Manifest } from '../../../../src/contract/host-api/manifest.ts';
import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import { debian } from '../distributions/debian.ts';
import { execute } from '../execute/execute.ts';
import { probeOf } from '../facts/probe.ts';
import { ScriptedHost } from '../testing/scriptedHost.ts';
import { cleanSteps, stopSteps } from './steps.ts';

const remote = new ScriptedHost('n1');
const node = { name: 'n1', hostId: 'n1', remote };

it('the console can still find a host if the removal of its packages fails', () => {
  const paths = [hostPaths.command, hostPaths.program, hostPaths.hostConfig, hostPaths.manifest];
  const manifest: Manifest = {
    ...{ format: 1, clusterId: 'c1', vmclVersion: '1', writtenAt: 0, packages: ['corosync'], units: [] },
    files: paths.map((path) => ({ path, mode: '0644' })),
  };
  const steps = cleanSteps(node, manifest, { distribution: debian, purge: ['corosync'], cutOff: null });
  const before = steps.slice(
    0,
    steps.findIndex(({ id }) => id === 'n1/clean/packages'),
  );
  const deleted = before.flatMap(({ action }) => (action.kind === 'command' ? action.argv.slice(1) : []));
  expect(paths.filter((path) => deleted.includes(path))).toEqual([hostPaths.program]);
});

it('autostart is not given back again once the host program is gone', async () => {
  remote.answer = (argv) => ({ code: argv.includes(hostPaths.program) ? 1 : 0 });
  const step = stopSteps(node, []).find(({ id }) => id.endsWith('/autostart'));
  if (step?.action.kind !== 'command') throw new Error('it is a command');
  expect(await step.action.done(probeOf(remote))).toBe(true);
});

it('warns of each VM whose autostart the host withholds', async () => {
  const lines = ['web', 'db'].map((vm) => `${vm} was not given autostart on n1.`);
  remote.answer = () => ({ stdout: 'mail\n', stderr: `{"level":30}\n${lines.join('\n')}\n` });
  const findings: Finding[] = [];
  const reporter = { step: () => undefined, finding: (finding: Finding) => void findings.push(finding) };
  const steps = stopSteps(node, []).filter(({ id }) => id.endsWith('/autostart'));
  await execute(steps, { reporter, signal: new AbortController().signal });
  expect(findings).toMatchObject(lines.map((title) => ({ severity: 'warning', host: 'n1', title })));
});

it.each([
  ['active', true, false],
  ['active', false, true],
  ['inactive', true, true],
])(
  'withdraws a pledge only if there is one: Pacemaker %s, its drop-in %s',
  async (state, hasFile, isSkipped) => {
    const { action } = stopSteps(node, [], false, true).find(({ id }) => id.endsWith('/disarm'));
    const exec = async (tool) =>
      tool !== 'systemctl'
        ? { code: hasFile ? 0 : 1, stdout: '', stderr: '' }
        : { code: state === 'active' ? 0 : 3, stdout: `${state}\n`, stderr: '' };
    expect(await action.done({ label: 'n1', exec })).toBe(isSkipped);
  },
);
