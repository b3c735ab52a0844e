import { describe, expect, it } from 'vitest';
import { esxiConformance } from '../../../test/support/esxiConformance.ts';
import { ownPrefix } from '../../contract/vmware/vmwareAddress.ts';
import { VirtualClock } from '../testing/virtualClock.ts';
import { sleepOn } from '../time/worldClock.ts';
import { Life } from '../world/life.ts';
import { EsxiWorld } from './esxiWorld.ts';
import { opposite, unsureOfBehaviour } from './unsure.ts';

const login = { clusterId: 'abc', clusterKey: Buffer.alloc(32) };

describe.each([
  ['likely', unsureOfBehaviour],
  ['unlikely', opposite(unsureOfBehaviour)],
])('embedded hosts that behave as is %s', (_, facts) => {
  it.each(Object.entries(esxiConformance))('%s', async (_title, run) => {
    const clock = new VirtualClock();
    const world = new EsxiWorld({ clock });
    Object.assign(world.switches, facts);
    world.add({ hosts: [{ name: 'e1' }, { name: 'e2' }], datastores: [{ name: 'shared' }] });
    const port = world.portFor({ host: 'n1', life: new Life(), isConnected: () => true });
    let outcome: unknown = 'does not end';
    void run({
      one: port.open(world.addressOf('e1'), login),
      two: port.open(world.addressOf('e2'), login),
      facts,
      prefix: ownPrefix(login.clusterId),
      addVm: async (name, options) => world.add({ vms: [{ name, host: 'e1', ...options }] }),
      set: async (traits) => world.set('e1', traits),
      powerCycle: async () => {
        world.cutPower('e1');
        world.powerOn('e1', 1000);
        await sleepOn(clock, 30_000);
      },
      setStorage: async (accessible) => world.setStorage('e1', accessible),
      until: async (test) => {
        while (!(await test())) await sleepOn(clock, 1000);
      },
    })
      .catch((error: unknown) => error)
      .then((error) => (outcome = error));
    await clock.runUntil(600_000, () => outcome !== 'does not end');
    expect(outcome).toBeUndefined();
  });
});
