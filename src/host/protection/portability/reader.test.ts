import { tmpdir } from 'node:os';
import { expect, it } from 'vitest';
import { FakeHost } from '../../testing/fakeHost.ts';
import { composeFacts } from './peerFacts.ts';
import { PortabilityReader } from './reader.ts';

it('sees what has changed on other hosts after a minute, even if the clock is set back', async () => {
  const fake = new FakeHost(tmpdir());
  let elapsed = 0;
  const reader = new PortabilityReader({
    ...fake.host,
    clock: { ...fake.host.clock, elapsed: () => elapsed },
  });
  const hasBridge = async () => (await reader.view()).peers.get('n2')?.bridges;
  const publish = (bridges: string[]) => {
    const hypervisor = { arch: 'x86_64', acceleration: true, machines: [], networks: [] };
    fake.published = new Map([['n2', JSON.stringify(composeFacts(hypervisor, { bridges, cards: [] }))]]);
  };
  publish([]);
  expect(await hasBridge()).toEqual([]);
  publish(['vmbr0']);
  fake.now -= 3600_000;
  elapsed += 61_000;
  expect(await hasBridge()).toEqual(['vmbr0']);
});
