import { expect, it } from 'vitest';
import { commandStep } from '../plan/step.ts';
import { stopSteps } from '../removal/steps.ts';
import { deployedCluster } from '../testing/deployedCluster.ts';
import { ScriptedHost } from '../testing/scriptedHost.ts';
import { specOf } from '../testing/specs.ts';
import { withoutHost } from './members.ts';
import { cleaningSteps, removeHost } from './removeHost.ts';

const node = { name: 'n1', hostId: 'n1', remote: new ScriptedHost('n1') };
const record = { format: 1 as const, clusterId: 'c1', nodeIds: { n1: 1, n2: 2, n3: 3 }, spec: specOf(3) };
const step = (stage: 'unmount' | 'clean') =>
  commandStep(node, stage, stage, stage, { argv: [stage], done: () => Promise.resolve(false) });

it('erases the quorum disk of a host that is there, since the host has all its definitions itself', () => {
  const steps = cleaningSteps(node, 'n3', [record], [step('unmount'), step('clean')]);
  expect(steps.map(({ id }) => id)).toEqual(['n1/wipe/quorum-disk-n3', 'n1/clean/clean']);
});

it('keeps the quorum disk of a host that is gone: VMs that were not restarted are defined only there', () => {
  expect(cleaningSteps(node, 'n3', [record], undefined)).toEqual([]);
});

it('finishes an interrupted removal, after which only the host itself knows its quorum disk', () => {
  const forgotten = { ...record, spec: withoutHost(record.spec, 'n3') };
  const idsWith = (own: typeof record | undefined) =>
    cleaningSteps(node, 'n3', [forgotten, own], [step('clean')]).map(({ id }) => id);
  expect(idsWith(record)).toEqual(['n1/wipe/quorum-disk-n3', 'n1/clean/clean']);
  // The disk was erased before the host lost its record.
  expect(idsWith(undefined)).toEqual(['n1/clean/clean']);
});

it('leaves no two hosts that are fenced by their watchdogs alone: if one died, the other would reset itself', async () => {
  const fencing = { method: 'sbd-watchdog', watchdog: { device: '/dev/watchdog' } } as const;
  const { design, hosts } = deployedCluster(specOf(3, { fencing }));
  const context = {
    hosts: new Map(hosts.map((host) => [host.label, host])),
    ...{ resources: design.resources, signal: new AbortController().signal },
    reporter: { step: () => undefined, finding: () => undefined },
  };
  const members = hosts.map(({ label }) => ({ nodeName: label, hostId: label }));
  await expect(removeHost({ clusterId: 'c1', members }, 'n3', context)).rejects.toMatchObject({
    info: { kind: 'invalid-input', cause: expect.stringContaining('at least 3') },
  });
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
