import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { XmlElement } from '../../../../../src/util/xml.ts';
import { property } from '../../cib/compare.ts';
import { parseCib, toXml } from '../../cib/xml.ts';
import { execute } from '../../execute/execute.ts';
import { deployedCluster } from '../../testing/deployedCluster.ts';
import { specOf } from '../../testing/specs.ts';
import { COROSYNC_CONF } from '../files.ts';
import { deploymentSteps } from '../steps.ts';
import { CIB_FILE, configurationSteps } from './configuration.ts';

const context = {
  signal: new AbortController().signal,
  reporter: { step: () => undefined, finding: () => undefined },
};
const wait = 'stonith-watchdog-timeout';

/**
 * Three hosts that are fenced by their watchdogs alone. They run with one token timeout, and another is
 * planned. Corosync and Pacemaker do what they are told, except that `deaf` does not reload its configuration.
 */
function setUp(tokenMs: number, wantedMs: number, deaf?: string) {
  const specWith = (ms: number) =>
    specOf(3, {
      tokenMs: ms,
      fencing: { method: 'sbd-watchdog', watchdog: { device: '/dev/watchdog' } },
    });
  const { design, hosts } = deployedCluster(specWith(tokenMs), specWith(wantedMs));
  const confOf = (host: (typeof hosts)[number]) => host.files.get(COROSYNC_CONF)?.content.toString() ?? '';
  const loaded = new Map(hosts.map((host) => [host.label, confOf(host)]));
  const tokenIn = (conf: string) => Number(/token: (\d+)/.exec(conf)?.[1]);
  let live: XmlElement = design.hosts[0]?.cib ?? parseCib('<cib/>');
  const waits: number[] = [];
  /** Seconds after which the slowest host resets itself. A host that reboots now uses what its file says. */
  const neededS = () =>
    5 + (1.2 * (Math.max(...[...loaded.values(), ...hosts.map(confOf)].map(tokenIn)) + 650)) / 1000;
  const safe = () => Number.parseInt(property(live, wait) ?? '', 10) >= neededS();
  const unsafe: string[] = [];
  for (const host of hosts) {
    const run = (argv: readonly string[]) => {
      const command = argv.join(' ');
      if (command === 'cibadmin --query') return { stdout: toXml(live) };
      if (command.startsWith('corosync-cmapctl')) return { stdout: cmapOf(loaded.get(host.label) ?? '') };
      if (command === 'corosync-cfgtool -R') {
        for (const one of hosts) if (one.label !== deaf) loaded.set(one.label, confOf(one));
      } else if (argv[0] === 'crm_attribute') {
        const text = toXml(live).replace(new RegExp(`(name="${wait}" value=)"[^"]*"`), `$1"${argv.at(-1)}"`);
        live = parseCib(text);
      } else if (argv[0] === 'cibadmin') {
        live = parseCib(`<cib>${host.files.get(CIB_FILE)?.content.toString()}</cib>`);
      }
      return undefined;
    };
    host.answer = (argv) => {
      if (!safe()) unsafe.push(argv.join(' '));
      const answer = run(argv);
      waits.push(Number.parseInt(property(live, wait) ?? '', 10));
      return answer;
    };
  }
  const concerned = /corosync\.conf$|\/reload$|\/longer-wait$|cluster\.xml$|configuration\/cib$/;
  return {
    design,
    loaded: () => [...loaded.values()].map(tokenIn),
    waitS: () => waits.at(-1),
    safe,
    unsafe,
    deploy: () =>
      execute(
        deploymentSteps(design, context.signal).filter(({ id }) => concerned.test(id)),
        context,
      ),
  };
}

/** What Corosync prints of the configuration that it has loaded. */
function cmapOf(conf: string): string {
  const nodes = conf.split(/\tnode \{/).slice(1);
  return [
    `totem.token (u32) = ${/token: (\d+)/.exec(conf)?.[1]}`,
    ...nodes.flatMap((node, index) =>
      [...node.matchAll(/^\s+(name|nodeid|ring\d_addr): (\S+)$/gm)].map(
        ([, name, value]) => `nodelist.node.${index}.${name} (str) = ${value}`,
      ),
    ),
  ].join('\n');
}

describe('a second deployment with another token timeout', () => {
  it.each([
    ['shorter', 20_000, 3000, 10],
    ['longer', 3000, 20_000, 30],
  ])('has all hosts use it, and never counts one as off too early: %s', async (_, from, to, waitS) => {
    const cluster = setUp(from, to);
    await cluster.deploy();
    expect(cluster.loaded()).toEqual([to, to, to]);
    expect(cluster.waitS()).toBe(waitS);
    expect(cluster.unsafe).toEqual([]);
    expect(cluster.safe()).toBe(true);
    expect(await cluster.deploy()).toMatchObject({ done: 0 });
  });

  it('keeps the longer wait and names the host if one does not use it', async () => {
    const cluster = setUp(20_000, 3000, 'n2');
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const refusal = { info: { cause: expect.stringContaining('former configuration on n2') } };
    await Promise.all([
      expect(cluster.deploy()).rejects.toMatchObject(refusal),
      vi.advanceTimersByTimeAsync(60_000),
    ]);
    expect(cluster.safe()).toBe(true);
    // “Update host program” writes Pacemaker's configuration without a reload of Corosync.
    await expect(execute(configurationSteps(cluster.design), context)).rejects.toMatchObject({
      info: { kind: 'conflict', message: expect.stringContaining('n2') },
    });
    expect(cluster.safe()).toBe(true);
  });
});
