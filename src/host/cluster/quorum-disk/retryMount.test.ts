import { beforeEach, describe, expect, it } from 'vitest';
import { FakeHost } from '../../testing/fakeHost.ts';
import { retryOnceUsable } from './retryMount.ts';

let fake: FakeHost;
/** Seconds after the failed mount at which the disk can be used again. */
let usableAfterS: number;
let elapsedMs: number;

beforeEach(() => {
  fake = new FakeHost('/nowhere');
  elapsedMs = 0;
  usableAfterS = 60;
  fake.host.clock.elapsed = () => elapsedMs;
  fake.host.clock.sleep = async (ms) => {
    elapsedMs += ms;
  };
  fake.host.quorumDisks.canUse = async () => elapsedMs >= usableAfterS * 1000;
  place({ home: 'n2', mountedOn: null });
});

function place({ home, mountedOn }: { home: string; mountedOn: string | null }): void {
  fake.engine = {
    ...fake.engine,
    localNode: 'n1',
    members: ['n1', 'n2', 'n3'].map((name) => ({
      name,
      nodeId: Number(name.slice(1)),
      online: name !== 'n2',
    })),
    quorumDisks: [{ home, mountedOn, state: mountedOn === null ? 'failed' : 'mounted' }],
  };
}

describe('after a quorum disk could not be mounted', () => {
  it('has the engine mount it as soon as it can be used', async () => {
    await retryOnceUsable(fake.host, 'n2');
    expect(elapsedMs).toBe(60_000);
    expect(fake.moved).toEqual(['quorum-disk-n2 started']);
  });

  it.each([
    ['the disk could be used all the time', () => (usableAfterS = 0)],
    ['the engine tries again itself before that', () => (usableAfterS = 180)],
    ['another host has mounted it', () => place({ home: 'n2', mountedOn: 'n3' })],
  ])('does nothing if %s', async (_case, arrange) => {
    arrange();
    await retryOnceUsable(fake.host, 'n2');
    expect(fake.moved).toEqual([]);
  });

  it('leaves the disk of a host that is up to that host', async () => {
    place({ home: 'n3', mountedOn: null });
    await retryOnceUsable(fake.host, 'n3');
    expect(fake.moved).toEqual([]);
    place({ home: 'n1', mountedOn: null });
    elapsedMs = 0;
    await retryOnceUsable(fake.host, 'n1');
    expect(fake.moved).toEqual(['quorum-disk-n1 started']);
  });
});
