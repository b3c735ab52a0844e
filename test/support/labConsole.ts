import { createHash } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import pino from 'pino';
import { type ConsoleCore, createConsoleCore } from '../../electron/console/core.ts';
import { memorySecrets } from '../../electron/console/secrets/memorySecrets.ts';
import { version } from '../../package.json' with { type: 'json' };
import type {
  CallInput,
  CallOutput,
  ConsoleCallName,
  HostView,
  Snapshot,
} from '../../src/contract/console-api/consoleApi.ts';
import { identityOf } from '../../src/contract/console-api/membership.ts';
import type { Operation } from '../../src/contract/console-api/operation.ts';
import type { DeploymentSpec } from '../../src/contract/deployment/deployment.ts';
import { MinimeError } from '../../src/contract/errors.ts';
import type { Lab } from '../lab/lab.ts';
import { labUsers } from '../lab/names.ts';
import { giveNode } from './nodeArchive.ts';
import { noteProgress, stateOf, waitUntil } from './progress.ts';
import { wizardDefaults } from './wizardDefaults.ts';

/** Events come in bursts, so wait a moment before looking again. */
const lookAgainMs = 50;
const projectFolder = fileURLToPath(new URL('../..', import.meta.url));

/** A version of Minime: that of its console and of the host program that it installs. */
export interface MinimeVersion {
  version: string;
  hostProgram: string;
}
const current: MinimeVersion = { version, hostProgram: join(projectFolder, 'out/host/vmcl.cjs') };

/**
 * A console core connected to the hosts of a lab. On first contact it compares fingerprints, as an admin
 * would.
 */
export class LabConsole {
  /** The same in all labs: deployed hosts are kept, and return in labs of other names. */
  static readonly clusterName = 'lab';
  readonly core: ConsoleCore;
  readonly lab: Lab;
  /** Inventory id by host name. */
  readonly hostIds = new Map<string, string>();
  /** The fingerprints of host keys that it accepts beside those of the lab's hosts. */
  readonly otherKeys: string[];
  readonly #folder: string;
  readonly #stopListening: () => void;
  /** By ID. Successful operations whose result is shown elsewhere disappear from the snapshot at their end. */
  readonly #ended = new Map<string, Operation>();

  private constructor(core: ConsoleCore, lab: Lab, folder: string, otherKeys: readonly string[]) {
    this.core = core;
    this.lab = lab;
    this.#folder = folder;
    this.otherKeys = [...otherKeys];
    this.#stopListening = core.onEvent((event) => {
      if (event.name === 'operation.changed' && event.data.endedAt !== undefined)
        this.#ended.set(event.data.id, event.data);
      if (event.name !== 'prompt.opened' || event.data.kind !== 'host-key') return;
      const { id, fingerprint, host } = event.data;
      const accept = [...lab.hosts.map((known) => known.hostKeyFingerprint), ...this.otherKeys].includes(
        fingerprint,
      );
      if (!accept) process.stderr.write(`${host} shows a key that is not its own: ${fingerprint}\n`);
      void core.call('prompts.answer', { promptId: id, answer: { kind: 'host-key', accept } });
    });
  }

  /** Changes HOME of this process to a new folder, so keys and known hosts are written there. `otherKeys`: further fingerprints to accept. */
  static async open(lab: Lab, app = current, otherKeys: readonly string[] = []): Promise<LabConsole> {
    const folder = await mkdtemp(join(tmpdir(), 'minime-console-'));
    process.env.HOME = folder;
    // For hosts whose Node is too old. Without the file, the console would download one.
    if (lab.like !== undefined) await giveNode(join(folder, 'data/node'));
    const core = await createConsoleCore({
      dataFolder: join(folder, 'data'),
      shell: 'web',
      version: app.version,
      secretStorage: memorySecrets(),
      resources: {
        hostProgram: app.hostProgram,
        hostFiles: join(projectFolder, 'resources/host'),
        embeddedProgram: join(projectFolder, 'out/embedded/embedded.cjs'),
      },
      logger: pino({ level: process.env.MINIME_LOG_LEVEL ?? 'error' }, pino.destination(2)),
      checkOutputs: true,
    });
    return new LabConsole(core, lab, folder, otherKeys);
  }

  async call<K extends ConsoleCallName>(name: K, input: CallInput<K>): Promise<CallOutput<K>> {
    noteProgress(`called ${name}`);
    const result = await this.core.call(name, input);
    if (!result.ok) throw new MinimeError(result.error);
    // The core validates its answers against the contract here (checkOutputs).
    return result.value as CallOutput<K>;
  }

  /** Adds the lab's hosts to the inventory and waits until each is logged in. */
  async addHosts(names: readonly string[] = this.lab.hosts.map((host) => host.name)): Promise<void> {
    for (const name of names) {
      const host = this.host(name);
      const { hostId } = await this.call('hosts.add', {
        address: host.address,
        port: host.sshPort,
        // Admins of Ubuntu use sudo.
        user: this.lab.like?.startsWith('ubuntu') ? labUsers.freeSudo : labUsers.root,
        identityFile: this.lab.sshKeyPath,
      });
      this.hostIds.set(name, hostId);
    }
    await this.until('all hosts are logged in', () =>
      names.every((name) => ['bare', 'online'].includes(this.#viewNow(name)?.connection.state ?? '')),
    );
  }

  /** Connects to a machine without Minime that has booted. By itself, the console tries ever more rarely. */
  async reconnectBare(name: string): Promise<void> {
    await this.call('hosts.connect', { hostId: this.hostIds.get(name) ?? '' });
    await this.until(`${name} is bare`, () => this.#viewNow(name)?.connection.state === 'bare');
  }

  /** Confirms what the hosts report, as an admin must whose console did not deploy the cluster. */
  async confirmMembers(): Promise<void> {
    const { hosts } = await this.snapshot();
    const members = hosts.flatMap((view) => {
      const identity = identityOf(view);
      return identity === null ? [] : [{ hostId: view.entry.id, identity }];
    });
    await this.call('hosts.confirmMembers', { members });
  }

  #views: readonly HostView[] = [];

  #viewNow(name: string): HostView | undefined {
    return this.#views.find((view) => view.entry.id === this.hostIds.get(name));
  }

  async snapshot(): Promise<Snapshot> {
    const snapshot = await this.call('snapshot', {});
    this.#views = snapshot.hosts;
    return snapshot;
  }

  async view(name: string): Promise<HostView> {
    await this.snapshot();
    const view = this.#viewNow(name);
    if (view === undefined) throw new Error(`${name} is not in the inventory`);
    return view;
  }

  /**
   * Checks the condition again after events until it holds. Rejects with `what` once the console has shown nothing new
   * for 90 s, plus `timerMs` for which the product does nothing by design.
   */
  async until(
    what: string,
    holds: (snapshot: Snapshot) => boolean | Promise<boolean>,
    timerMs = 0,
  ): Promise<void> {
    let happened = (): void => undefined;
    const stop = this.core.onEvent(() => happened());
    const pause = (): Promise<void> =>
      new Promise((resolve) => {
        // Changes without an event are noticed within a second.
        const timer = setTimeout(resolve, 1000);
        happened = () => {
          clearTimeout(timer);
          setTimeout(resolve, lookAgainMs);
        };
      });
    try {
      await waitUntil(what, async () => await holds(await this.snapshot()), {
        pause,
        timerS: timerMs / 1000,
        state: () => this.state(),
        explain: () =>
          this.#views.map((view) => `\n${view.entry.address}: ${JSON.stringify(view.connection)}`).join(''),
      });
    } finally {
      stop();
    }
  }

  /** Changes when something happens on the hosts or in an operation. */
  async state(): Promise<string> {
    const { hosts, operations } = await this.snapshot();
    return createHash('sha1').update(stateOf({ hosts, operations })).digest('hex');
  }

  /** Waits until the operation has ended, successfully or not. */
  async finished(operationId: string, timerMs = 0): Promise<Operation> {
    await this.until('the operation has ended', () => this.#ended.has(operationId), timerMs);
    const operation = this.#ended.get(operationId);
    if (operation === undefined) throw new Error('unreachable: until() has seen the operation');
    return operation;
  }

  host(name: string): Lab['hosts'][number] {
    const host = this.lab.hosts.find((candidate) => candidate.name === name);
    if (host === undefined) throw new Error(`the lab has no host ${name}`);
    return host;
  }

  /** A cluster of these hosts on the lab's two heartbeat networks, its SBD disk and its quorum disks. */
  spec(names: readonly string[] = [...this.hostIds.keys()]): DeploymentSpec {
    return {
      clusterName: LabConsole.clusterName,
      hosts: names.map((name) => ({
        hostId: this.hostIds.get(name) ?? '',
        nodeName: name,
        linkAddresses: [...this.host(name).heartbeatAddresses],
      })),
      ...wizardDefaults,
      quorumDisks: {
        kind: 'device',
        devices: Object.fromEntries(names.map((name) => [name, this.lab.devices.quorum[name] ?? ''])),
      },
      fencing: { method: 'sbd-disk', devices: [this.lab.devices.poisonPill], watchdog: 'none' },
      sharedFolders: ['/srv/vms'],
    };
  }

  /** Plans and deploys a cluster and waits for the result. Throws the error if the deployment fails. */
  async deploy(spec: DeploymentSpec = this.spec()): Promise<Operation> {
    const plan = await this.call('deploy.plan', spec);
    const { operationId } = await this.call('deploy.run', { spec, planId: plan.id });
    const operation = await this.finished(operationId);
    if (operation.state !== 'done') {
      const { error } = operation;
      if (error === undefined) throw new Error(`deployment ended as ${operation.state}`);
      // Reports of tests show only the message.
      throw new MinimeError({ ...error, message: `${error.message} ${error.cause ?? ''}`.trim() });
    }
    return operation;
  }

  async close(): Promise<void> {
    this.#stopListening();
    await this.core.dispose();
    await rm(this.#folder, { recursive: true, force: true });
  }
}
