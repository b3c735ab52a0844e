import type { DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';
import type { Finding } from '../../../../src/contract/finding.ts';
import { timeReadsCommand } from '../../../../src/provision/directIo.ts';
import { inParallel, type Node } from '../context.ts';
import { type Probe, probeOf } from '../facts/probe.ts';
import { shortestWatchdogS } from '../plan/sbd/sbdTimes.ts';
import { doubtful, good } from './findings.ts';

/** Taken over two seconds, during which the heartbeat links are tested anyway. */
const samples = 10;

/** At its worst, storage or a network may take this many times as long as measured. */
const busyFactor = { disk: 10, network: 50 };
/** Corosync's default up to version 3.0. */
const shortestTokenMs = 1000;

/** The slowest answer measured, and the host that waited for it. */
export interface Slowest {
  host: string;
  ms: number;
}

/** Measures the poison-pill disks and the heartbeat links, and reports which times they allow. */
export async function checkTimes(
  spec: DeploymentSpec,
  nodes: readonly Node[],
  { watchdogS, isMultipath }: { watchdogS: number; isMultipath: boolean },
  signal: AbortSignal,
): Promise<Finding[]> {
  const devices = spec.fencing.method === 'sbd-disk' ? spec.fencing.devices : [];
  const links = nodes.flatMap((node, index) => {
    const next = nodes[(index + 1) % nodes.length];
    const addresses = (of: Node | undefined) =>
      spec.hosts.find((host) => host.nodeName === of?.name)?.linkAddresses ?? [];
    return addresses(node).map((from, link) => ({ node, from, to: addresses(next)[link] ?? '' }));
  });
  const [reads, pings] = await Promise.all([
    inParallel(
      signal,
      nodes.flatMap((node) =>
        devices.map((device) => (either) => slowestRead(node.name, probeOf(node.remote, either), device)),
      ),
    ),
    inParallel(
      signal,
      links.map(
        ({ node, from, to }) =>
          (either) =>
            slowestPing(node.name, probeOf(node.remote, either), from, to),
      ),
    ),
  ]);
  return [
    ...judgeDisks(slowest(reads), watchdogS, isMultipath),
    ...judgeNetwork(slowest(pings), spec.tokenMs),
  ];
}

const slowest = (all: readonly (Slowest | undefined)[]): Slowest | undefined =>
  all.filter((one) => one !== undefined).toSorted((a, b) => b.ms - a.ms)[0];

/** Undefined if the device cannot be read. Other checks report the reason. */
async function slowestRead(host: string, probe: Probe, device: string): Promise<Slowest | undefined> {
  const answer = await probe.exec(...timeReadsCommand(device, samples));
  const times = answer.stdout.trim().split('\n').map(Number);
  if (answer.code !== 0 || !times.every((time) => time > 0)) return undefined;
  return { host, ms: Math.max(...times) / 1000 };
}

async function slowestPing(
  host: string,
  probe: Probe,
  from: string,
  to: string,
): Promise<Slowest | undefined> {
  const answer = await probe.exec('ping', '-q', '-c', String(samples), '-i', '0.2', '-I', from, to);
  // rtt min/avg/max/mdev = 0.025/0.040/0.067/0.010 ms
  const ms = Number(/ = [\d.]+\/[\d.]+\/([\d.]+)\//.exec(answer.stdout)?.[1]);
  return answer.code === 0 && ms > 0 ? { host, ms } : undefined;
}

/** With multipath, no measurement shows how long it takes to give up a path. */
export function judgeDisks(seen: Slowest | undefined, watchdogS: number, isMultipath = false): Finding[] {
  if (seen === undefined) return [];
  const neededS = Math.max(shortestWatchdogS, Math.ceil((busyFactor.disk * seen.ms) / 1000));
  const answers = `The poison-pill disk answers within ${shown(seen.ms)}`;
  if (neededS > watchdogS) {
    return [
      doubtful('poison-pill-slow', `The poison-pill disk took ${shown(seen.ms)} to answer on ${seen.host}.`, {
        host: seen.host,
        cause: `While its storage is busier than now, ${seen.host} might take the disk for lost and reset itself, with all VMs it runs.`,
        remedy: `Set the watchdog timeout to ${neededS} s under Fencing, or choose a disk on faster storage.`,
      }),
    ];
  }
  if (neededS === watchdogS || isMultipath) return [good('poison-pill-time', `${answers} on all hosts.`)];
  return [
    {
      id: 'shorter-watchdog-timeout',
      severity: 'info',
      title: `${answers}: a watchdog timeout of ${neededS} s would do.`,
      cause: `A failed host would count as off after ${2 * neededS} s instead of ${2 * watchdogS} s, but a host that hangs for ${neededS} s would be reset.`,
      remedy: 'To have failovers begin earlier, deploy the cluster with the shortest safe timeouts.',
      offers: { watchdogS: neededS },
    },
  ];
}

export function judgeNetwork(seen: Slowest | undefined, tokenMs: number): Finding[] {
  if (seen === undefined) return [];
  const neededMs = Math.max(shortestTokenMs, Math.ceil((busyFactor.network * seen.ms) / 500) * 500);
  if (neededMs > tokenMs) {
    return [
      doubtful('heartbeat-slow', `A heartbeat from ${seen.host} took ${shown(seen.ms)} there and back.`, {
        host: seen.host,
        cause: `While the network is busier than now, hosts that are well might be taken for lost and fenced: they have ${tokenMs} ms.`,
        remedy: `Set the token timeout to ${neededMs} ms under Network, or use a network of its own for heartbeats.`,
      }),
    ];
  }
  const answers = `Heartbeats take ${shown(seen.ms)} at most`;
  if (neededMs === tokenMs) return [good('heartbeat-time', `${answers}.`)];
  return [
    {
      id: 'heartbeat-shorter-token',
      severity: 'info',
      title: `${answers}: a token timeout of ${neededMs} ms would do.`,
      cause: `A failed host would be noticed ${(tokenMs - neededMs) / 1000} s earlier, but a host that hangs for ${neededMs / 1000} s would be fenced.`,
      remedy: 'To have failovers begin earlier, deploy the cluster with the shortest safe timeouts.',
      offers: { tokenMs: neededMs },
    },
  ];
}

const shown = (ms: number): string => (ms < 1000 ? `${Math.ceil(ms)} ms` : `${(ms / 1000).toFixed(1)} s`);
