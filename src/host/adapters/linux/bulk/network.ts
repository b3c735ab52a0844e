import { lookup } from 'node:dns/promises';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import type { Runner } from '../../../ports/runner.ts';
import { validJson } from '../../../util/validJson.ts';
import { parseCmap } from '../pacemaker/corosync/cmap.ts';
import type { Card } from './rule.ts';

/** What the rule needs to know of this host's network. Neither call rejects: the rule is careful without an answer. */
export interface Network {
  /** Returns the links that are up, for each host. The list is empty if Corosync does not tell. */
  connectedLinks(): Promise<number[][]>;
  /** The cards through which this address or name is reached. Undefined if that cannot be found out. */
  cardsTo(machine: string): Promise<Card[] | undefined>;
}

const answering = { timeoutMs: 5000 };
const routesSchema = z.array(z.object({ dev: z.string() }));

export const linuxNetwork = (runner: Runner, devices = '/sys/class/net'): Network => ({
  connectedLinks: () =>
    runner.must(['corosync-cmapctl', '-m', 'stats', 'stats.knet'], answering).then(parseConnected, () => []),
  cardsTo: async (machine) => {
    try {
      const { address } = await lookup(machine);
      const output = await runner.must(['ip', '-json', 'route', 'get', address], answering);
      const [route] = validJson(output, routesSchema) ?? [];
      if (route === undefined) return undefined;
      const physical = await physicalBelow(devices, route.dev);
      const names = physical.length > 0 ? physical : [route.dev];
      return await Promise.all(names.map(async (name) => ({ name, mbit: await speedOf(devices, name) })));
    } catch {
      return undefined;
    }
  },
});

function parseConnected(stats: string): number[][] {
  const byNode = new Map<string, number[]>();
  for (const [key, value] of parseCmap(stats)) {
    const [, node, link] = /^stats\.knet\.node(\d+)\.link(\d)\.connected$/.exec(key) ?? [];
    if (node !== undefined && value === '1') byNode.set(node, [...(byNode.get(node) ?? []), Number(link)]);
  }
  return [...byNode.values()];
}

/** Only hardware has a `device`. That leaves out the ports of VMs on a bridge, whose speed is made up. */
async function physicalBelow(devices: string, name: string): Promise<string[]> {
  // The port of a VM may vanish at any moment.
  const entries = await readdir(join(devices, name)).catch((): string[] => []);
  if (entries.includes('device')) return [name];
  const lower = entries.flatMap((entry) => /^lower_(.+)$/.exec(entry)?.[1] ?? []);
  return (await Promise.all(lower.map((each) => physicalBelow(devices, each)))).flat();
}

/** A card without a cable, or a virtual one, tells -1 or refuses the read. */
async function speedOf(devices: string, name: string): Promise<number | undefined> {
  const mbit = Number(await readFile(join(devices, name, 'speed'), 'utf8').catch(() => ''));
  return mbit > 0 ? mbit : undefined;
}
