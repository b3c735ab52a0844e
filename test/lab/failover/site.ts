import { setTimeout as sleep } from 'node:timers/promises';
import type { FailoverRecord, FailoverVm } from '../../../src/contract/cluster/failover.ts';
import type { Snapshot } from '../../../src/contract/console-api/consoleApi.ts';
import { isHealthy } from '../../support/goodOrder.ts';
import type { LabConsole } from '../../support/labConsole.ts';
import type { OpenLab } from '../../support/openLab.ts';
import { waitUntil } from '../../support/progress.ts';
import { hostLogs } from '../hostLogs.ts';
import type { Lab } from '../lab.ts';
import { bootsOf, hostsRunning, whereabouts } from '../runningGuests.ts';
import { endedFailover } from './ended.ts';
import { Mailbox } from './mailbox.ts';
import { type PolicyChange, policyOf } from './policy.ts';
import { homeOf, homes, type VmName, vmNames } from './vms.ts';

/** Hosts sync, and note what they have missed, at this interval. */
export const syncTimerS = 120;
/** Agents look for VMs to try at this interval. */
const trialTimerS = 180;

const qemu = '/usr/bin/qemu-system-x86_64';
/** Exists while starts hang that are meant to. */
const hanging = '/run/qemu-hangs';

/**
 * Real hosts with a cluster and VMs, connected to a console. Also checks what must be true after every
 * failure.
 */
export class Site {
  readonly lab: Lab;
  readonly console: LabConsole;
  readonly clusterId: string;
  /** Open until the end, because the hosts notify it of every failover from then on. */
  readonly mailbox: Mailbox;
  readonly #uuids: ReadonlyMap<VmName, string>;
  /** VMs that should run right now. */
  readonly wanted = new Set<VmName>(vmNames);
  /** Start of the current test in Unix milliseconds. Older records are ignored. */
  since = 0;
  /** Of the last policy that was set. The hosts may not have reported it yet. */
  #revision = 0;

  private constructor(
    lab: Lab,
    console_: LabConsole,
    clusterId: string,
    mailbox: Mailbox,
    uuids: Map<VmName, string>,
  ) {
    this.lab = lab;
    this.console = console_;
    this.clusterId = clusterId;
    this.mailbox = mailbox;
    this.#uuids = uuids;
  }

  /** Starts the VMs on the hosts of a deployed lab. */
  static async open({ lab, console_ }: OpenLab): Promise<Site> {
    const clusterId = await clusterOf(console_);
    const uuids = new Map<VmName, string>();
    const define = async (host: string, names: readonly VmName[]): Promise<void> => {
      for (const vm of names) {
        await lab.addVm(host, { name: vm });
        await lab.startVm(host, vm);
        uuids.set(vm, (await lab.exec(host, ['virsh', 'domuuid', vm])).trim());
      }
    };
    await Promise.all(Object.entries(homes).map(([host, names]) => define(host, names)));
    return new Site(lab, console_, clusterId, await Mailbox.open(lab), uuids);
  }

  async close(): Promise<void> {
    await this.console.close();
    await this.mailbox.close();
    await this.lab.down();
  }

  get hostNames(): string[] {
    return this.lab.hosts.map(({ name }) => name);
  }

  uuid(vm: VmName): string {
    const uuid = this.#uuids.get(vm);
    if (uuid === undefined) throw new Error(`${vm} was defined`);
    return uuid;
  }

  /** Starts a new test: older records are ignored from now on. Lab hosts share this machine's clock. */
  begin(): void {
    this.since = Date.now();
  }

  async setPolicy(change: PolicyChange = {}): Promise<void> {
    const { hosts } = await this.console.snapshot();
    const reported = hosts.map(({ sections }) => sections.policy?.policy?.revision ?? 0);
    const revision = Math.max(this.#revision, ...reported);
    const policy = policyOf(change, { revision, uuid: (vm) => this.uuid(vm) });
    const saved = await this.console.call('policy.set', { clusterId: this.clusterId, policy });
    this.#revision = saved.revision;
  }

  /** `timerS`: see `WaitOptions`. */
  async until(what: string, holds: (snapshot: Snapshot) => boolean, timerS = 0): Promise<void> {
    await this.console.until(what, holds, timerS * 1000);
  }

  /** Polls `holds` every half second until it is true. For states that the console does not report. */
  async poll(what: string, holds: () => Promise<boolean>, timerS = 0): Promise<void> {
    await waitUntil(what, holds, { timerS, state: () => this.console.state(), pause: () => sleep(500) });
  }

  /**
   * Waits until the failover of these hosts that began in this test has ended. Resolves with its complete
   * record.
   */
  async ended(kind: FailoverRecord['kind'], failed: readonly string[]): Promise<FailoverRecord> {
    const wanted = { kind, failed, since: this.since };
    return await endedFailover(this.console, this.clusterId, wanted);
  }

  async untilVirtualIp(name: string, ...hosts: string[]): Promise<void> {
    await this.until(`the virtual IP ${name} is on ${hosts.join(' or ')}`, (snapshot) =>
      snapshot.hosts.some(
        ({ connection, sections }) =>
          connection.state === 'online' &&
          sections.cluster?.quorate === true &&
          sections.cluster.virtualIps?.some(
            (each) => each.name === name && each.on !== null && hosts.includes(each.on),
          ) === true,
      ),
    );
  }

  vmIn(record: FailoverRecord, vm: VmName): FailoverVm {
    const found = record.vms.find(({ uuid }) => uuid === this.uuid(vm));
    if (found === undefined) throw new Error(`the record does not tell of ${vm}`);
    return found;
  }

  hostsOf(vm: VmName): Promise<string[]> {
    return hostsRunning(this.lab, vm);
  }

  /**
   * Checks that every VM that should run does so exactly once, by its processes on the hosts and by what it
   * writes to its disk.
   */
  async expectExactlyOnce(): Promise<Record<string, string>> {
    let where = new Map<string, string[]>();
    const looksRight = async (): Promise<boolean> => {
      where = await whereabouts(this.lab);
      return vmNames.every((vm) => (where.get(vm)?.length ?? 0) === (this.wanted.has(vm) ? 1 : 0));
    };
    await this.poll('every VM runs once', looksRight).catch((error: unknown) => {
      throw new Error(`${String(error)} ${JSON.stringify([...where])}`);
    });
    await Promise.all([...this.wanted].map((vm) => bootsOf(this.lab, vm)));
    return Object.fromEntries([...where].flatMap(([vm, [host]]) => (host === undefined ? [] : [[vm, host]])));
  }

  /** Waits until all hosts are up with their quorum disks, and no failover is in progress. */
  async untilQuiet(): Promise<void> {
    await this.until('all hosts are in good order', (snapshot) => isHealthy(snapshot, this.hostNames.length));
  }

  /**
   * Waits until every host but their home has tried these VMs. A failover prefers hosts that have, also to the preferred
   * host, so before that its plan would depend on which one was quicker.
   */
  async untilTried(...vms: VmName[]): Promise<void> {
    await this.until(
      `${vms.join(', ')} were tried on all other hosts`,
      ({ hosts }) =>
        hosts.every(({ sections: { system, trials } }) =>
          vms.every(
            (vm) =>
              system?.nodeName === homeOf(vm) || trials?.trials.some(({ uuid }) => uuid === this.uuid(vm)),
          ),
        ),
      trialTimerS,
    );
  }

  /** Moved VMs that `host` knows of, by name. */
  async movedAway(host: string): Promise<Record<string, string>> {
    const { sections } = await this.console.view(host);
    return Object.fromEntries((sections.failover?.movedAway ?? []).map(({ name, to }) => [name, to]));
  }

  /**
   * Migrates all moved VMs home live. Minime does not migrate to a host with a busy CPU, such as one that has
   * just booted, so this retries.
   */
  async failBack(): Promise<void> {
    await this.poll('all moved VMs are home', () => this.#bringHome());
  }

  /** True if nothing was left to do. */
  async #bringHome(): Promise<boolean> {
    const { hosts } = await this.console.snapshot();
    const reports = hosts.map(({ sections: { system, failover } }) => ({
      node: system?.nodeName ?? '',
      away: failover?.movedAway,
      isMoving: failover?.moves !== undefined && failover.moves.endedAt === undefined,
    }));
    // While its quorum disk is not mounted, a host does not know where its VMs are.
    if (reports.some(({ away, isMoving }) => away === undefined || isMoving)) return false;
    const lists = reports.filter(({ away = [] }) => away.length > 0);
    for (const { node, away = [] } of lists) {
      const uuids = away.map(({ uuid }) => uuid);
      await this.console.call('failback.start', { clusterId: this.clusterId, node, uuids });
    }
    if (lists.length > 0) {
      // If a host refused a VM, try again after some seconds.
      await sleep(5000);
      return false;
    }
    // A host may learn late that another one has its VM.
    const where = await whereabouts(this.lab);
    return vmNames.every((vm) => (where.get(vm) ?? []).every((host) => host === homeOf(vm)));
  }

  /**
   * Makes QEMU fail or hang when this VM is started on this host. Resolves with a function that undoes it. A
   * script replaces QEMU and passes all other VMs on to it.
   */
  async breakStart(host: string, vm: VmName, how: 'fail' | 'hang'): Promise<() => Promise<void>> {
    // libvirt reports QEMU's error message only if it connected to QEMU before that exited.
    // While it hangs, it must look like the QEMU of this VM, so it cannot become another program.
    const hang = `while [ -e ${hanging} ]; do sleep 0.5; done; exit 1`;
    const act = how === 'fail' ? `echo "${vm} is not to start here" >&2; sleep 5; exit 1` : hang;
    const script = `#!/bin/sh\ncase "$*" in *guest=${vm},*) ${act} ;; esac\nexec ${qemu}.real "$@"\n`;
    const put = `touch ${hanging} && cp --no-clobber ${qemu} ${qemu}.real && cat >/run/qemu && chmod 755 /run/qemu && mount --bind /run/qemu ${qemu}`;
    await this.lab.exec(host, ['sh', '-c', put], { stdin: script });
    return async () => {
      // The script may still be running.
      await this.lab.run(host, ['umount', '--lazy', qemu]).catch(() => undefined);
    };
  }

  /** Lets the starts that hang on this host fail, without waiting for their timeout. */
  async endHanging(host: string): Promise<void> {
    await this.lab.exec(host, ['rm', hanging]);
  }

  /** Logs of the hosts' programs since the test began, to explain a failure. */
  log(): Promise<string> {
    return hostLogs(this.lab, this.since);
  }
}

async function clusterOf(console_: LabConsole): Promise<string> {
  let id: string | undefined;
  await console_.until('the cluster is seen', ({ hosts }) => {
    id = hosts.find(({ sections }) => sections.cluster?.quorate)?.sections.cluster?.id;
    return id !== undefined;
  });
  if (id === undefined) throw new Error('until() has seen it');
  return id;
}
