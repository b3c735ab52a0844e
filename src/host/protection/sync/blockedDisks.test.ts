import { expect, it } from 'vitest';
import { MinimeError } from '../../../contract/errors.ts';
import type { ResourceFailure } from '../../ports/clusterEngine.ts';
import { FakeHost } from '../../testing/fakeHost.ts';
import { releaseBlockedDisks } from './blockedDisks.ts';

const failure = (resource: string, more: Partial<ResourceFailure> = {}): ResourceFailure => ({
  resource,
  operation: 'stop',
  node: 'n1',
  reason: 'target is busy',
  ...more,
});

it('tells the engine to continue with quorum disks whose stop failed here, once they are unmounted', async () => {
  const fake = new FakeHost('/nowhere');
  fake.engine = {
    ...fake.engine,
    localNode: 'n1',
    failures: [
      failure('quorum-disk-n3'),
      failure('quorum-disk-n2'),
      failure('vmcl-agent-n2'),
      failure('quorum-disk-n4', { node: 'n2' }),
      failure('quorum-disk-n5', { operation: 'monitor' }),
      failure('database-of-the-admin'),
    ],
  };
  fake.host.quorumDisks.unmount = (home) =>
    home === 'n3'
      ? Promise.reject(new MinimeError({ kind: 'busy', message: 'It stalls.' }))
      : Promise.resolve();
  await releaseBlockedDisks(fake.host);
  expect(fake.moved).toEqual(['quorum-disk-n2 stopped', 'vmcl-agent-n2 stopped']);
});

it('unmounts no disk that the engine has mounted again since its last known state', async () => {
  const fake = new FakeHost('/nowhere');
  const now = { ...fake.engine, localNode: 'n1' };
  const before = { ...now, failures: [failure('quorum-disk-n2')] };
  fake.host.engine.state = ({ fresh = false } = {}) => Promise.resolve(fresh ? now : before);
  fake.host.quorumDisks.unmount = (home) => Promise.reject(new Error(`${home} is unmounted`));
  await releaseBlockedDisks(fake.host);
  expect(fake.moved).toEqual([]);
});
