import assert from 'node:assert/strict';
import { type SentReplica } from '../../../src/contract/vm/replicas.ts';
import { isHealthy } from '../../support/goodOrder.ts';
import { LabConsole, type MinimeVersion } from '../../support/labConsole.ts';
import { stateOf, waitUntil } from '../../support/progress.ts';
import { endedFailover } from '../failover/ended.ts';
import { Lab } from '../lab.ts';

/** How hosts without shared storage come to a decision. With a witness, that is n3. */
export type SiteKind = 'three' | 'four' | 'witness' | 'manual';

/** A cluster of lab hosts that share nothing, and what an admin does with its replicas. */
export class ReplicaSite {
  readonly console: LabConsole;
  readonly lab: Lab;
  readonly hosts: string[];
  clusterId = '';

  constructor(console_: LabConsole, hosts: string[]) {
    this.console = console_;
    this.lab = console_.lab;
    this.hosts = hosts;
  }

  static async open(name: string, kind: SiteKind, app?: MinimeVersion): Promise<ReplicaSite> {
    const hosts = { manual: 2, witness: 3, three: 3, four: 4 }[kind];
    const lab = await Lab.fresh({ name, hosts, sharedStorage: false });
    const members = ['n1', 'n2', 'n3', 'n4'].slice(0, kind === 'witness' ? 2 : hosts);
    const site = new ReplicaSite(await LabConsole.open(lab, app), members);
    await site.console.addHosts();
    await site.deploy(kind);
    return site;
  }

  async deploy(kind: SiteKind): Promise<void> {
    await this.console.deploy({
      ...this.console.spec(this.hosts),
      sharedFolders: [],
      quorumDisks: { kind: 'copies' },
      fencing: kind === 'manual' ? { method: 'manual' } : { method: 'sbd-watchdog', watchdog: 'none' },
      ...(kind === 'witness' && {
        witness: { hostId: this.console.hostIds.get('n3') ?? '', address: this.lab.host('n3').address },
      }),
    });
    await this.untilHealthy();
  }

  async untilHealthy(): Promise<void> {
    const ids = this.hosts.map((host) => this.console.hostIds.get(host));
    await this.console.until('all hosts are healthy', (now) =>
      isHealthy({ ...now, hosts: now.hosts.filter(({ entry }) => ids.includes(entry.id)) }, ids.length),
    );
    this.clusterId = (await this.console.view('n1')).sections.cluster?.id ?? '';
  }

  async sh(host: string, script: string): Promise<string> {
    return (await this.lab.exec(host, ['sh', '-ec', script])).trim();
  }

  /** Sends requests in the words of qemu-io to the first disk, as its guest would. */
  async guestIo(host: string, vm: string, ...requests: string[]): Promise<void> {
    await this.lab.exec(host, ['virsh', '-q'], {
      stdin: requests
        .map(
          (each) =>
            `qemu-monitor-command ${vm} --hmp 'qemu-io -d /machine/peripheral/virtio-disk0/virtio-backend "${each}"'\n`,
        )
        .join(''),
    });
  }

  async sent(host: string, vm: string): Promise<SentReplica | undefined> {
    return (await this.console.view(host)).sections.replicas?.sent.find(({ name }) => name === vm);
  }

  /** Resolves with the host whose replica has all that was written until `since`. */
  async untilReplicated(host: string, vm: string, since = Date.now()): Promise<string> {
    let last: { at?: number; peer?: string; copying?: unknown } | undefined;
    const isSent = async (): Promise<boolean> => {
      last = JSON.parse(await this.sh(host, `cat /run/minime/replicas/sending.json || echo []`)).find(
        ({ name }) => name === vm,
      );
      return (last?.at ?? 0) > since && last?.copying === undefined;
    };
    await waitUntil(`${vm} is replicated`, isSent, {
      state: () => stateOf(last ?? null),
      explain: () => JSON.stringify(last),
    });
    return last?.peer ?? '';
  }

  /** Resolves with the record of the VM's start on another host. */
  async failover(
    failed: string,
    vm: string,
    since: number,
  ): Promise<{ host: string; lostS: number; afterFencingS: number }> {
    const record = () =>
      endedFailover(this.console, this.clusterId, { kind: 'failover', failed: [failed], since });
    const { vms, times, owners } = await record();
    let found = vms.find(({ name }) => name === vm);
    // Minime suspects a VM whose hosts keep failing, and asks.
    if (found?.why?.cause.includes('failed just after starting it')) {
      await this.sh(owners[0].host, `vmcl try-again ${vm}`);
      await waitUntil(`${vm} runs`, async () => {
        found = (await record()).vms.find(({ name }) => name === vm);
        return found?.outcome === 'running';
      });
    }
    assert.equal(found?.outcome, 'running', JSON.stringify(found));
    return {
      host: found.host ?? '',
      lostS: found.attempts.at(-1)?.lostS ?? Number.NaN,
      afterFencingS: ((found.runningAt ?? 0) - (times.fenced ?? Number.NaN)) / 1000,
    };
  }

  async move(vm: string, node: string, to: string): Promise<void> {
    const vms = [{ node, uuid: await this.sh(node, `virsh domuuid ${vm}`) }];
    await this.operate('vm.migrate', { vms, to });
    await this.untilReplicated(to, vm);
  }

  /** Rejects unless the operation succeeds. */
  async operate(
    call:
      | 'vm.migrate'
      | 'vm.changeSnapshot'
      | `deploy.${'verify' | 'removeCluster' | 'removeHost' | 'addHost'}`,
    input: object,
  ): Promise<void> {
    const { operationId } = await this.console.call(call, { clusterId: this.clusterId, ...input });
    const { state, error } = await this.console.finished(operationId);
    assert.equal(state, 'done', JSON.stringify(error));
  }

  async close(): Promise<void> {
    await this.console.close();
    await this.lab.down();
  }
}
