import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { HostConfig } from '../../../../contract/host-api/manifest.ts';
import { MiB } from '../../../../util/units.ts';
import type { Runner } from '../../../ports/runner.ts';
import { linuxNetwork } from './network.ts';
import { budgetOf, bulkRoutes, type Card, corosyncAddresses, shareOf } from './rule.ts';
import { Transfer } from './transfer.ts';

const configOf = (hosts: number, links: number): HostConfig => {
  const addresses = (host: number): string[] =>
    Array.from({ length: links }, (_, link) => `10.0.${link}.${host}`);
  const all = Array.from({ length: hosts }, (_, index) => [`n${index + 1}`, addresses(index + 1)] as const);
  return { nodeName: 'n1', dispatch: { port: 7790, hosts: Object.fromEntries(all) } } as HostConfig;
};
const card = (name: string, mbit?: number): Card => ({ name, mbit });

let folder = '';
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-bulk-'));
});
afterEach(() => rm(folder, { recursive: true }));

describe('the rule for bulk traffic', () => {
  it('tries the links from the last to the first', () => {
    expect(bulkRoutes(configOf(2, 3), 'n2').map(({ own, address }) => `${own} ${address}`)).toEqual(
      [2, 1, 0].map((link) => `10.0.${link}.1 10.0.${link}.2`),
    );
    expect(bulkRoutes(configOf(2, 3), 'n9')).toEqual([]);
  });

  it.each<[string, string[], number[]]>([
    ['all are up', ['0', '012', '012'], [0]],
    ['the last is down', ['0', '01', '012'], [0]],
    ['the first is down to one host', ['0', '012', '12'], [0, 1]],
    ['only the last is up', ['0', '2', '2'], [0, 2]],
    ['it tells nothing', [], [0, 1, 2]],
  ])("knows Corosync's links while %s", (_, up, links) => {
    const connected = up.map((digits) => digits.split('').map(Number));
    expect(corosyncAddresses(configOf(3, 3), connected)).toEqual(links.map((link) => `10.0.${link}.2`));
  });

  it.each<[string, Card[] | undefined, Card[] | undefined, number | undefined]>([
    ['another card', [card('b', 1000)], [card('a', 1000)], undefined],
    ['the same card', [card('a', 10_000)], [card('a', 10_000)], 750e6],
    ['a card of unknown speed', [card('a')], [card('a')], 75e6],
    ['a bond', [card('a', 1000), card('b', 100), card('c')], [card('a', 1000)], 7.5e6],
    ['an unknown way', undefined, [card('a', 10_000)], 75e6],
    ['any card, if that of Corosync is unknown', [card('b', 100)], undefined, 7.5e6],
  ])('has a budget for %s', (_, cards, theirs, budget) => {
    expect(budgetOf({ cards, ofCorosync: [theirs], hosts: 2 })).toBe(budget);
  });

  it('leaves room for two hosts that send to a third', () => {
    expect(budgetOf({ cards: [card('a', 1000)], ofCorosync: [[card('a', 1000)]], hosts: 3 })).toBe(50e6);
  });

  it('shares a budget equally, and gives away what a transfer does not use', () => {
    expect([[], [90], [90, 90], [10], [10, 5]].map((others) => shareOf(90, others))).toEqual([
      90, 45, 30, 80, 75,
    ]);
  });
});

describe('the network of a Linux host', () => {
  const network = (output: string | Error) => {
    const must = () => (output instanceof Error ? Promise.reject(output) : Promise.resolve(output));
    return linuxNetwork({ must } as unknown as Runner, folder);
  };

  it('has the physical cards below a bridge, a VLAN and a bond', async () => {
    const devices = {
      br0: { 'lower_bond0.7': '', lower_vnet0: '', lower_gone: '', speed: '10000\n' },
      'bond0.7': { lower_bond0: '', speed: '2000\n' },
      bond0: { lower_eth0: '', lower_eth1: '', speed: '2000\n' },
      eth0: { device: '', speed: '1000\n' },
      eth1: { device: '', speed: '-1\n' },
      vnet0: { speed: '10\n' },
      wg0: {},
    };
    for (const [name, files] of Object.entries(devices)) {
      await mkdir(join(folder, name));
      for (const [file, text] of Object.entries(files)) await writeFile(join(folder, name, file), text);
    }
    expect(await network('[{"dev":"br0"}]').cardsTo('10.0.0.2')).toEqual([card('eth0', 1000), card('eth1')]);
    expect(await network('[{"dev":"wg0"}]').cardsTo('10.0.0.2')).toEqual([card('wg0')]);
    expect(await network(new Error('no route')).cardsTo('10.0.0.2')).toBeUndefined();
  });

  it('has the links that knet reports as connected', async () => {
    const stats = [
      '1.link0.connected (u8) = 1',
      '2.link0.connected (u8) = 0',
      '2.link0.enabled (u8) = 1',
      '2.link1.connected (u8) = 1',
    ];
    expect(await network(stats.map((line) => `stats.knet.node${line}`).join('\n')).connectedLinks()).toEqual([
      [0],
      [1],
    ]);
    expect(await network(new Error('not running')).connectedLinks()).toEqual([]);
  });
});

describe('a transfer', () => {
  let time: number;
  let up: number[];
  let looks: number;
  beforeEach(() => {
    [time, up, looks] = [0, [0, 1], 0];
  });
  const to = (machine: string, hosts = 2): Transfer =>
    new Transfer(
      {
        config: async () => configOf(hosts, 2),
        clock: {
          now: () => time,
          elapsed: () => time,
          sleep: async (ms) => {
            time += ms;
          },
        },
        network: {
          connectedLinks: async () => {
            looks++;
            return [up];
          },
          cardsTo: async (address) => [card(address.startsWith('10.0.1.') ? 'second' : 'first', 1000)],
        },
        runFolder: folder,
      },
      machine,
    );
  const secondsFor = async (transfer: Transfer, mib: number): Promise<number> => {
    const start = time;
    for (let sent = 0; sent < mib; sent++) await transfer.pace(MiB);
    return (time - start) / 1000;
  };

  it('has no limit on a link of its own, and gets one when Corosync moves there', async () => {
    const transfer = to('10.0.1.2');
    expect(await secondsFor(transfer, 100)).toBe(0);
    up = [1];
    time += 2000;
    expect(await transfer.limit(0)).toBe(75e6);
    up = [0, 1];
    time += 2000;
    expect(await transfer.limit(0)).toBeUndefined();
  });

  it("keeps to its limit on the way to another machine behind Corosync's card", async () => {
    expect(await secondsFor(to('nas.example'), 100)).toBeCloseTo((100 * MiB) / 75e6, 1);
  });

  it('asks nothing on a single host, or while it carries little', async () => {
    expect(await secondsFor(to('nas.example', 1), 100)).toBe(0);
    await to('nas.example').pace(MiB / 2);
    expect(looks).toBe(0);
  });

  it('shares the budget with other processes, until they end or fall silent', async () => {
    const [first, second, third] = [to('10.0.0.2'), to('10.0.0.2'), to('nas.example')];
    expect([await first.limit(0), await second.limit(0), await third.limit(0)]).toEqual([75e6, 37.5e6, 25e6]);
    await third.end();
    time += 2000;
    await second.limit(10e6);
    expect(await first.limit(150e6)).toBe(70e6);
    time += 6000;
    expect(await first.limit(0)).toBe(75e6);
    expect(await readdir(join(folder, 'bulk-traffic'))).toHaveLength(1);
  });
});
