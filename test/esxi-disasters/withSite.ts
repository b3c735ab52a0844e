import { expect } from 'vitest';
import { initialPolicy, type Policy } from '../../src/contract/cluster/policy.ts';
import type { EsxiDescription } from '../../src/embedded/esxi/description.ts';
import { EsxiWorld } from '../../src/embedded/esxi/esxiWorld.ts';
import type { EsxiSwitches } from '../../src/embedded/esxi/switches.ts';
import { VirtualClock } from '../../src/embedded/testing/virtualClock.ts';
import { Keepers } from './keepers.ts';

interface Site {
  esxi: EsxiWorld;
  keepers: Keepers;
  wait: (seconds: number) => Promise<void>;
  log: string[];
  mails: () => string;
  problems: () => string[];
}

interface Options extends EsxiDescription {
  switches?: Partial<EsxiSwitches>;
  policy?: Policy;
  linux?: string[];
  boards?: string[];
}

export const web = { name: 'web', host: 'e1' };

/** e1 and e2 are protected, and web runs on e1. */
export async function withSite(
  { switches, policy = initialPolicy, linux, boards = [], ...description }: Options,
  test: (site: Site) => Promise<void>,
): Promise<void> {
  const clock = new VirtualClock();
  const esxi = new EsxiWorld({ clock });
  Object.assign(esxi.switches, switches);
  esxi.add({
    hosts: [{ name: 'e1' }, { name: 'e2' }],
    datastores: [{ name: 'shared' }],
    vms: [web],
    ...description,
  });
  for (const host of esxi.hosts.values()) host.bootedAt -= 3_600_000;
  const log: string[] = [];
  const keepers = new Keepers(esxi, (line) => log.push(line), linux);
  const wait = (seconds: number): Promise<void> => clock.runUntil(clock.elapsed() + seconds * 1000);
  try {
    void keepers.setUp(policy, boards).then(() => keepers.start());
    await wait(12);
    await test({
      esxi,
      keepers,
      wait,
      log,
      mails: () => keepers.mails.map(({ text }) => text).join(),
      problems: () => keepers.problems.map(({ id }) => id),
    });
    expect(keepers.crashes).toEqual([]);
  } finally {
    keepers.close();
  }
}
