import { setTimeout as sleep } from 'node:timers/promises';
import type { FailoverRecord } from '../../../src/contract/cluster/failover.ts';
import { initialPolicy } from '../../../src/contract/cluster/policy.ts';
import { hostPaths } from '../../../src/contract/hostPaths.ts';
import type { Lab } from '../../lab/lab.ts';
import { isHealthy } from '../../support/goodOrder.ts';
import type { LabConsole } from '../../support/labConsole.ts';
import { stopFailovers, VirtualDomains } from './virtualDomains.ts';

export const vmCount = 10;
export const hosts = 3;
const home = 'n1';
const survivors = ['n2', 'n3'];
const mebibyte = 1024 * 1024;

const namesOf = (prefix: string): string[] =>
  Array.from({ length: vmCount }, (_, index) => `${prefix}${String(index + 1).padStart(2, '0')}`);

/** In milliseconds. */
export interface Round {
  killed: number;
  /** From then until the last VM ran. */
  total: number;
  /** The same starts with `virsh` alone, if they were asked for. */
  bare: number;
  record: FailoverRecord;
}

/** Power cuts of one host with ten VMs. After each, the cluster is as before. */
export class Rounds {
  readonly #console: LabConsole;
  readonly #lab: Lab;
  readonly #ours = namesOf('ours');
  readonly #theirs: VirtualDomains;
  /** Definitions with their UUIDs, by name: a VM that returns home must be the same one that left. */
  readonly #definitions = new Map<string, string>();

  constructor(console_: LabConsole, lab: Lab) {
    this.#console = console_;
    this.#lab = lab;
    this.#theirs = new VirtualDomains(lab, home, namesOf('theirs'));
  }

  /**
   * Defines the VMs but leaves them off. Sets thresholds that keep none of them down, because the lab's hosts
   * are busy.
   */
  async prepare(): Promise<void> {
    for (const name of this.#ours) {
      await this.#lab.addVm(home, { name });
      this.#definitions.set(name, await this.#lab.exec(home, ['virsh', 'dumpxml', '--inactive', name]));
    }
    await this.#theirs.prepare();
    await this.#untilQuiet();
    const { hosts: views } = await this.#console.snapshot();
    const revision = Math.max(0, ...views.map(({ sections }) => sections.policy?.policy?.revision ?? 0));
    const thresholds = {
      cluster: { minFreeMemory: 64 * mebibyte, maxCpuPercent: 100 },
      hosts: {},
      overCpu: 'start' as const,
    };
    await this.#console.call('policy.set', {
      clusterId: await this.#clusterId(),
      policy: { ...initialPolicy, revision, thresholds },
    });
  }

  /** `keepLocks`: the seconds for which the storage keeps the locks of the dead host. */
  async vmcl({ keepLocks = 0, withBare = false } = {}): Promise<Round> {
    for (const name of this.#ours) {
      await this.#lab.run(home, ['virsh', '--quiet', 'define', '/dev/stdin'], {
        stdin: this.#definitions.get(name) ?? '',
      });
      await this.#lab.startVm(home, name);
    }
    await this.#untilSaved();
    await this.#untilTried();
    const { killed, total } = await this.#killAndWait(this.#ours, keepLocks);
    const record = await this.#recordSince(killed);
    // Until they are handed over, their home host would start them again when it returns.
    await this.#untilHandedOver();
    const landed = await Promise.all(
      survivors.map(async (host) => ({
        host,
        names: (await this.#lab.guests.list(host, 'all')).filter((name) => this.#ours.includes(name)),
      })),
    );
    const bare = withBare ? await this.#bareStarts(landed) : Number.NaN;
    for (const { host, names } of landed) {
      for (const name of names) {
        await this.#lab.stopVm(host, name);
        await this.#lab.guests.remove(host, name);
      }
    }
    await this.#lab.boot(home);
    await this.#untilQuiet();
    return { total, bare, record, killed };
  }

  /**
   * Starts the same VMs again on the hosts where the failover started them, equally many in parallel, using
   * only `virsh start`. Resolves with milliseconds.
   */
  async #bareStarts(landed: readonly { host: string; names: readonly string[] }[]): Promise<number> {
    for (const { host, names } of landed) for (const name of names) await this.#lab.stopVm(host, name);
    await sleep(30_000);
    const atATime = String(initialPolicy.failover.startsPerHost);
    const began = Date.now();
    const running = this.#untilRunning(this.#ours, survivors);
    await Promise.all(
      landed.map(({ host, names }) =>
        this.#lab.exec(host, ['xargs', '-P', atATime, '-n', '1', 'virsh', '--quiet', 'start'], {
          stdin: names.join('\n'),
        }),
      ),
    );
    return (await running) - began;
  }

  async virtualDomain(): Promise<number> {
    await stopFailovers(this.#lab, home, true);
    await this.#theirs.add();
    await this.#untilRunning(this.#theirs.names, [home]);
    const { total } = await this.#killAndWait(this.#theirs.names);
    await this.#theirs.remove(survivors);
    await this.#lab.boot(home);
    // Not earlier: running agents would also have failed over the host's own VMs.
    await stopFailovers(this.#lab, survivors[0] ?? home, false);
    await this.#untilQuiet();
    return total;
  }

  async #killAndWait(names: readonly string[], keepLocks = 0): Promise<{ killed: number; total: number }> {
    // By then guests have booted, and hosts have finished what the last change triggered.
    await sleep(30_000);
    const killed = Date.now();
    await this.#lab.cutPower([home], { keepLocks });
    return { killed, total: (await this.#untilRunning(names, survivors)) - killed };
  }

  /** Resolves with the time at which all were seen running. */
  async #untilRunning(names: readonly string[], on: readonly string[]): Promise<number> {
    const end = Date.now() + 600_000;
    for (;;) {
      const running = await Promise.all(on.map((host) => this.#running(host)));
      const now = Date.now();
      if (names.every((name) => running.some((there) => there.includes(name)))) return now;
      if (now > end) throw new Error(`Of ${names.join(', ')} only ${running.flat().join(', ')} run.`);
      await sleep(300);
    }
  }

  /** Reads the status files of running domains, so that libvirt itself is not slowed down by queries. */
  async #running(host: string): Promise<string[]> {
    const argv = ['sh', '-c', `grep -ls "<domstatus state='running'" /run/libvirt/qemu/*.xml`];
    const { stdout } = await this.#lab.run(host, argv);
    return stdout.split('\n').map((path) => path.replace(/^.*\/|\.xml$/g, ''));
  }

  /**
   * Waits until the quorum disk holds what a failover needs: every definition, and the list of running VMs.
   */
  async #untilSaved(): Promise<void> {
    const uuids = [...this.#definitions.values()].map((xml) => /<uuid>(.*)<\/uuid>/.exec(xml)?.[1] ?? '');
    const folder = `${hostPaths.quorumDisks}/${home}`;
    const argv = ['sh', '-c', `cat "$1/running.json"; ls "$1/definitions"`, 'sh', folder];
    const end = Date.now() + 300_000;
    while (Date.now() < end) {
      const text = await this.#lab.exec(home, argv);
      if (uuids.every((uuid) => text.split(uuid).length > 2)) return;
      await sleep(2000);
    }
    throw new Error('The VMs were not saved.');
  }

  /** Waits until each survivor has tried all VMs, as it normally has when a host fails. */
  async #untilTried(): Promise<void> {
    const uuids = [...this.#definitions.values()].map((xml) => /<uuid>(.*)<\/uuid>/.exec(xml)?.[1]);
    await this.#console.until(
      'the survivors have tried the VMs',
      ({ hosts: views }) =>
        survivors.every((name) => {
          const { trials } = views.find(({ sections }) => sections.trials?.host === name)?.sections ?? {};
          return uuids.every((uuid) => trials?.trials.some((trial) => trial.uuid === uuid));
        }),
      600_000,
    );
  }

  /** Waits until the quorum disk of their home host no longer lists them. */
  async #untilHandedOver(): Promise<void> {
    const left = ['sh', '-c', 'ls "$1"', 'sh', `${hostPaths.quorumDisks}/${home}/definitions`];
    const end = Date.now() + 300_000;
    while (Date.now() < end) {
      const asked = await Promise.all(survivors.map((host) => this.#lab.run(host, left)));
      const mounted = asked.filter(({ exitCode }) => exitCode === 0);
      if (mounted.length > 0 && mounted.every(({ stdout }) => !stdout.includes('.json'))) return;
      await sleep(2000);
    }
    throw new Error('The VMs were not handed over.');
  }

  async #recordSince(killed: number): Promise<FailoverRecord> {
    let id = '';
    await this.#console.until(
      'the record of the failover has ended',
      ({ hosts: views }) => {
        const found = views
          .flatMap(({ sections }) => sections.history?.failovers ?? [])
          .find(({ kind, begun, ended }) => kind === 'failover' && begun >= killed && ended !== undefined);
        id = found?.id ?? '';
        return found !== undefined;
      },
      300_000,
    );
    return (await this.#console.call('history.get', { clusterId: await this.#clusterId(), id })).record;
  }

  async #untilQuiet(): Promise<void> {
    await this.#console.until(
      'all hosts are in good order',
      (snapshot) => isHealthy(snapshot, hosts),
      400_000,
    );
  }

  async #clusterId(): Promise<string> {
    const { hosts: views } = await this.#console.snapshot();
    const id = views.find(({ sections }) => sections.cluster?.quorate)?.sections.cluster?.id;
    if (id === undefined) throw new Error('No host is in a cluster.');
    return id;
  }
}
