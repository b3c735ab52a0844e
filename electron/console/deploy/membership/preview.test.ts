import { expect, it } from 'vitest';
import { specOf } from '../testing/specs.ts';
import { intentOf } from './intent.ts';
import { diskSteps } from './leave.ts';
import { previewOf } from './preview.ts';
import { targetOf } from './target.ts';

const watchdog = { method: 'sbd-watchdog', watchdog: { device: '/dev/watchdog' }, watchdogS: 8 };
const successor = (nodeName) => ({
  host: { hostId: 'new', nodeName, linkAddresses: ['10.0.1.9', '10.0.2.9'] },
});

/** `state` is that of all hosts that leave. */
function situationOf(spec, request, state = 'lost') {
  const planned = intentOf(spec, request, {}, undefined);
  const leaving = planned.leaving.map((one) => ({ ...one, keepsDisk: state === 'lost' || undefined }));
  return {
    ...{ clusterId: 'c1', intent: { ...planned, leaving }, after: targetOf(spec, request), canTellOff: true },
    leaving: leaving.map(({ nodeName }) => ({ nodeName, state })),
    remaining: [{ node: { name: 'n1' } }],
    formerWitnesses: [],
  };
}

it('says that two hosts wait for an admin, and gives them the same watchdog back with a third vote', () => {
  const situation = situationOf(specOf(3, { fencing: watchdog }), { remove: ['n3'] });
  expect(previewOf(situation)).toMatchObject({
    confirm: 'n3',
    steps: expect.arrayContaining([
      'Hosts are then fenced by an admin, because watchdogs need a third vote.',
    ]),
    protection: expect.stringContaining('until an admin confirms'),
  });
  const add = { ...successor('n4'), quorumDiskDevice: '/dev/sdz' };
  for (const request of [{ witness: { hostId: 'w', address: 'w' } }, { add }])
    expect(targetOf(situation.after, request).fencing).toEqual(watchdog);
});

it('refuses watchdogs for two hosts if the admin insists on them', () => {
  const { findings } = previewOf(situationOf(specOf(3), { remove: ['n3'], fencing: watchdog }));
  expect(findings).toMatchObject([{ id: 'watchdog-needs-three', severity: 'error' }]);
});

it('sends an admin who removes one of two hosts to its replacement', () => {
  expect(() => targetOf(specOf(2), { remove: ['n2'] })).toThrow('only one host would be left');
  expect(targetOf(specOf(2), { remove: ['n2'], add: successor('n2') }).quorumDisks).toEqual(
    specOf(2).quorumDisks,
  );
});

it('asks for the name of the cluster before a new poison-pill disk is erased', () => {
  const preview = previewOf(situationOf(specOf(3, { fencing: watchdog }), { fencing: specOf(3).fencing }));
  expect(preview.confirm).toBe('office');
  expect(preview.steps.join()).toContain('/dev/disk/by-id/sbd is erased');
});

it('keeps the passwords of a fence agent that the admin has left empty', () => {
  const agent = (shared) => ({ method: 'agent', agent: 'fence_ipmilan', shared, perHost: {} });
  const spec = specOf(3, { fencing: agent({ password: 'old', username: 'a' }) });
  expect(targetOf(spec, { fencing: agent({ username: 'b' }) }).fencing).toEqual(
    agent({ password: 'old', username: 'b' }),
  );
  expect(targetOf(spec, { fencing: agent({ password: 'new' }) }).fencing).toEqual(agent({ password: 'new' }));
});

it.each([
  ['device', 'installed', 'n3', ['wipefs']],
  ['device', 'cleaned', undefined, ['wipefs']],
  ['device', 'lost', 'n3', []],
  ['copies', 'installed', 'n3', ['n3']],
  ['copies', 'lost', undefined, ['--keep-files']],
  ['copies', 'lost', 'n3', []],
])(
  'decides on the quorum disk (%s) of a host that is %s, with the successor %s',
  (kind, state, name, words) => {
    const spec = specOf(3, kind === 'copies' ? { quorumDisks: { kind } } : {});
    const steps = diskSteps(situationOf(spec, { remove: ['n3'], add: name && successor(name) }, state));
    expect(steps.map(({ action }) => action.argv.at(kind === 'copies' ? -1 : 0))).toEqual(words);
  },
);

it('keeps the quorum disk of a host that is gone: VMs that were not restarted are defined only there', () => {
  expect(diskSteps(situationOf(specOf(3), { remove: ['n3'] }))).toEqual([]);
});
