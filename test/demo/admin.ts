import type { BackupRequest } from '../../src/contract/backups/backupRequest.ts';
import type { PointView } from '../../src/contract/backups/backupWork.ts';
import type { Snapshot } from '../../src/contract/console-api/consoleApi.ts';
import { MinimeError } from '../../src/contract/errors.ts';
import { endedFailover } from '../lab/failover/ended.ts';
import { sharedMountPoint } from '../lab/names.ts';
import { runBackupTask } from '../support/backupTasks.ts';
import { isHealthy } from '../support/goodOrder.ts';
import type { LabConsole } from '../support/labConsole.ts';
import { StepPrinter } from './stepPrinter.ts';
import { detail } from './steps.ts';
import { proposedSpec } from './wizard.ts';

const syncIntervalMs = 120_000;
const repository = 'Backups';
const folder = `${sharedMountPoint}/backups`;

export interface Vm {
  uuid: string;
  name: string;
}

const sectionsOf = ({ hosts }: Snapshot, node: string) =>
  hosts.find(({ sections }) => sections.system?.nodeName === node)?.sections;

/** What an admin does in the console, with the calls that its screens make. */
export class Admin {
  readonly #console: LabConsole;
  readonly #clusterId: string;

  private constructor(console_: LabConsole, clusterId: string) {
    this.#console = console_;
    this.#clusterId = clusterId;
  }

  /** Adds the hosts of the lab, and deploys a cluster as the wizard proposes. */
  static async deploy(console_: LabConsole): Promise<Admin> {
    const count = console_.lab.hosts.length;
    await console_.addHosts();
    const spec = await proposedSpec(console_);
    detail(`As proposed: fencing ${spec.fencing.method}, token timeout ${spec.tokenMs} ms.`);
    const printer = new StepPrinter(count, detail);
    const stop = console_.core.onEvent((event) => {
      if (event.name === 'operation.step') printer.add(event.data.step);
    });
    await console_.deploy(spec).finally(stop);
    await console_.until('all hosts are healthy', (now) => isHealthy(now, count));
    const clusterId = (await console_.snapshot()).hosts[0]?.sections.cluster?.id;
    if (clusterId === undefined) throw new Error('The hosts report no cluster.');
    return new Admin(console_, clusterId);
  }

  /** Starts a VM, and waits until its definition is on the quorum disk of its host. */
  async start(node: string, name: string): Promise<Vm> {
    const listed = (now: Snapshot) => sectionsOf(now, node)?.vms?.vms.find((vm) => vm.name === name);
    await this.#console.until(`${node} lists ${name}`, (now) => listed(now) !== undefined);
    const uuid = listed(await this.#console.snapshot())?.uuid ?? '';
    const order = { clusterId: this.#clusterId, action: 'start' as const, vms: [{ node, uuid }] };
    const { operationId } = await this.#console.call('vm.power', order);
    const { state, error } = await this.#console.finished(operationId);
    if (state !== 'done')
      throw error === undefined ? new Error(`The start was ${state}.`) : new MinimeError(error);
    await this.#console.until(
      `${name} runs and is protected`,
      (now) =>
        listed(now)?.state === 'running' &&
        (sectionsOf(now, node)?.quorumDisks?.disks ?? []).some(({ definitions }) =>
          definitions.some((stored) => stored.uuid === uuid && stored.state === 'current'),
        ),
      syncIntervalMs,
    );
    return { uuid, name };
  }

  async addRepository(): Promise<void> {
    const clusterId = this.#clusterId;
    const { hosts } = await this.#console.call('backups.look', { clusterId, folder, make: true });
    for (const { error } of hosts) if (error !== undefined) throw new MinimeError(error);
    const settings = { repositories: [{ name: repository, folder }], jobs: [] };
    const { revision } = await this.#console.call('backups.set', { clusterId, settings, revision: 0 });
    await this.#console.until('all hosts know the repository', (now) =>
      now.hosts.every(({ sections }) => sections.backups?.revision === revision),
    );
  }

  /** Resolves with the new restore point. */
  async backUp(node: string, vm: Vm): Promise<PointView> {
    const before = (await this.#points(node, vm)).map(({ name }) => name);
    await this.#carryOut(node, { kind: 'back-up', vm, repository });
    const point = (await this.#points(node, vm)).find(({ name }) => !before.includes(name));
    if (point === undefined) throw new Error('The repository has no new restore point.');
    detail(`Restore point ${point.name}, consistency: ${point.consistency}.`);
    return point;
  }

  /** Resolves with the host that runs the VM after the failure of `failed` at `since`. */
  async awaitFailover(vm: Vm, failed: string, since: number): Promise<string> {
    const wanted = { kind: 'failover' as const, failed: [failed], since };
    const record = await endedFailover(this.#console, this.#clusterId, wanted);
    const found = record.vms.find(({ uuid }) => uuid === vm.uuid);
    if (found?.outcome !== 'running' || typeof found.host !== 'string' || found.host === failed) {
      throw new Error(`The failover has not restarted ${vm.name} on another host: ${JSON.stringify(found)}`);
    }
    return found.host;
  }

  async testBoot(node: string, vm: Vm, point: PointView): Promise<void> {
    await this.#carryOut(node, { kind: 'test-boot', vm, repository, point: point.name });
    // The task also succeeds if the outcome is unclear.
    const boot = (await this.#points(node, vm)).find(({ name }) => name === point.name)?.boot;
    if (boot?.outcome !== 'booted') throw new Error(`The outcome is ${boot?.outcome ?? 'not recorded'}.`);
  }

  async restoreAsNew(node: string, vm: Vm, point: PointView, name: string): Promise<void> {
    const to = { kind: 'new-vm', name, start: 'when-complete' } as const;
    await this.#carryOut(node, { kind: 'restore', vm, repository, point: point.name, to });
  }

  async #points(node: string, { uuid }: Vm): Promise<PointView[]> {
    const wanted = { clusterId: this.#clusterId, node, folder, vm: uuid };
    return (await this.#console.call('backups.points', wanted)).points;
  }

  async #carryOut(node: string, request: BackupRequest): Promise<void> {
    detail(await runBackupTask(this.#console, node, request));
  }
}
