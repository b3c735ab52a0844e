import { join } from 'node:path';
import { z } from 'zod';
import type { FailoverRecord } from '../../../src/contract/cluster/failover.ts';
import type { EmbeddedCluster } from '../../../src/embedded/embeddedCluster.ts';
import { listRecords } from '../../../src/host/cluster/history/store.ts';
import { decodeDefinition } from '../../../src/host/cluster/quorum-disk/format.ts';
import { movedVmSchema, ownOnly } from '../../../src/host/cluster/quorum-disk/movedVms.ts';
import { unseal } from '../../../src/host/cluster/quorum-disk/signed.ts';
import { readActivity } from '../../../src/host/cluster/run-files/activity.ts';

/**
 * The final state of a cluster, as seen from outside: from its shared storage, its guests, and the local
 * files of its hosts.
 */
export interface Outcome {
  vms: VmOutcome[];
  /** For each failover: the most advanced record, and the running hosts that have one. */
  records: { record: FailoverRecord; hosts: string[] }[];
}

export interface VmOutcome {
  name: string;
  uuid: string;
  /** Its home host at the beginning. */
  home: string;
  /** Where it runs. */
  host: string | undefined;
  runs: { host: string; from: number; to?: number; arrived?: true }[];
  /** Home hosts of the quorum disks that hold a definition of it with a valid signature. */
  definitionsOn: string[];
  /** Hosts whose hypervisor has it defined. */
  definedOn: string[];
  /** Hosts that list it as their own VM that is elsewhere, and may fetch it. */
  awayFrom: string[];
}

export async function outcomeOf(cluster: EmbeddedCluster): Promise<Outcome> {
  const vms: VmOutcome[] = [];
  for (const { name, uuid, holder, runs } of cluster.guests.all()) {
    const definitionsOn: string[] = [];
    const awayFrom: string[] = [];
    for (const { home, folder } of cluster.disks.values()) {
      if (await isGenuine(cluster, join(folder, 'definitions', `${uuid}.json`))) definitionsOn.push(home);
      if (await isListed(cluster, join(folder, 'moved.json'), uuid)) awayFrom.push(home);
    }
    const definedOn = [...cluster.hosts.values()]
      .filter(({ domains }) => domains.has(uuid))
      .map((one) => one.name);
    const home = cluster.options.description.vms.find((vm) => vm.name === name)?.host ?? '';
    vms.push({ name, uuid, home, host: holder?.boot.host, runs, definitionsOn, definedOn, awayFrom });
  }
  return { vms, records: await recordsOf(cluster) };
}

async function isGenuine(cluster: EmbeddedCluster, path: string): Promise<boolean> {
  const bytes = await readIfThere(cluster, path);
  return bytes !== undefined && decodeDefinition(bytes, keyOf(cluster)).state === 'good';
}

const movedSchema = z.object({ value: z.object({ vms: z.array(movedVmSchema) }) });

async function isListed(cluster: EmbeddedCluster, path: string, uuid: string): Promise<boolean> {
  const bytes = await readIfThere(cluster, path);
  const opened = bytes === undefined ? undefined : unseal('moved', bytes.toString('utf8'), keyOf(cluster));
  if (opened?.state !== 'good') return false;
  return ownOnly(movedSchema.parse(opened.body).value.vms).some((vm) => vm.uuid === uuid);
}

function keyOf(cluster: EmbeddedCluster): Buffer {
  const [host = ''] = cluster.hosts.keys();
  return cluster.clusterKeyOf(host);
}

async function readIfThere(cluster: EmbeddedCluster, path: string): Promise<Buffer | undefined> {
  try {
    return await cluster.options.files.readFile(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

async function recordsOf(cluster: EmbeddedCluster): Promise<Outcome['records']> {
  const found = new Map<string, { record: FailoverRecord; hosts: string[] }>();
  for (const { name, boot } of cluster.hosts.values()) {
    if (boot === undefined || boot.life.over) continue;
    const { host, life } = cluster.program(boot);
    for (const record of await listRecords(host.paths)) {
      const known = found.get(record.id);
      if (known === undefined) found.set(record.id, { record, hosts: [name] });
      else {
        known.hosts.push(name);
        if (known.record.times.ended === undefined) known.record = record;
      }
    }
    life.end();
  }
  const failed = ({ record }: { record: FailoverRecord }): string => record.failed.join(' ');
  return [...found.values()].sort(
    (a, b) => a.record.times.begun - b.record.times.begun || (failed(a) < failed(b) ? -1 : 1),
  );
}

/** Findings about VMs that Minime starts no more until an admin decides. */
const needAdmin = ['vm-brings-hosts-down', 'vm-ends-again'];

/**
 * Names of the VMs that stay down until an admin decides, by the problems that the hosts show now. The records
 * cannot tell: a failover that began earlier may have had the last word on a VM.
 */
export async function leftToAdmins(cluster: EmbeddedCluster): Promise<string[]> {
  const left = new Set<string>();
  for (const { boot } of cluster.hosts.values()) {
    if (boot === undefined || boot.life.over) continue;
    const { host, life } = cluster.program(boot);
    for (const kind of ['failover', 'rejoin'] as const)
      for (const { id, down = [] } of (await readActivity(host, kind)).problems)
        if (needAdmin.includes(id)) for (const { name } of down) left.add(name);
    life.end();
  }
  return [...left];
}

/** The end of a scenario's log. `since`: when the scenario began, in Unix milliseconds. */
export function outcomeText({ vms, records }: Outcome, since: number): string[] {
  const seconds = (at: number): string => ((at - since) / 1000).toFixed(1);
  const lines = ['', 'in the end:'];
  for (const { name, host, runs, definitionsOn, definedOn } of vms) {
    const started = runs
      .filter(({ from }) => from >= since)
      .map((run) => `${run.host} at ${seconds(run.from)}`);
    lines.push(
      `  ${name}: ${host === undefined ? 'is down' : `runs on ${host}`}; ` +
        `started ${started.length === 0 ? 'not again' : started.join(', ')}; ` +
        `defined on ${definedOn.join(' ') || 'no host'}, saved on ${definitionsOn.join(' ') || 'no disk'}`,
    );
  }
  for (const { record, hosts } of records) {
    if (record.times.begun < since) continue;
    const { ended } = record.times;
    lines.push(
      `record: ${record.kind} of ${record.failed.join(' ')} by ${record.owners.map((owner) => owner.host).join(', ')}, ` +
        `${seconds(record.times.begun)} to ${ended === undefined ? '...' : seconds(ended)}, on ${hosts.join(' ')}`,
    );
    for (const [host, how] of Object.entries(record.fencing)) lines.push(`  ${host}: ${how}`);
    for (const vm of record.vms) {
      const tries = vm.attempts.map(({ host, outcome, reason }) =>
        [host, outcome ?? 'under way', ...(reason === undefined ? [] : [`(${reason})`])].join(' '),
      );
      lines.push(
        `  ${vm.name}: ${vm.outcome}${vm.host === undefined ? '' : ` on ${vm.host}`}${vm.handedOver ? ', handed over' : ''}` +
          `${tries.length === 0 ? '' : `; tried ${tries.join(', ')}`}`,
        ...vm.reasons.map((reason) => `    ${reason}`),
      );
    }
    // The IDs of failovers are random.
    for (const { severity, title } of record.findings)
      lines.push(`  ${severity}: ${title.replace(/(?<=failover )[\da-f-]{36}/, 'ID')}`);
  }
  return lines;
}
