import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { TestCore } from '../../electron/console/testing/testCore.ts';
import type { CallOutput } from '../../src/contract/console-api/consoleApi.ts';
import { launchInProcess } from './inProcess.ts';

/** Real SSH, host program and console core. Only time runs faster. */
const speed = 20;
const hostFiles = join(import.meta.dirname, '../../resources/host');
export const patienceMs = 200_000;

export type Snapshot = CallOutput<'snapshot'>;
export type Operation = Snapshot['operations'][number];

interface SiteOptions {
  /** True if the hosts have no high availability yet, so a cluster can be deployed. */
  bare: boolean;
  /** There are three by default. */
  hosts?: number;
}

/** A console with running embedded hosts. */
export class StartedSite {
  core: TestCore;
  /** Empty while there is no cluster. */
  readonly clusterId: string;
  readonly #dataFolder: string;

  private constructor(core: TestCore, clusterId: string, dataFolder: string) {
    this.core = core;
    this.clusterId = clusterId;
    this.#dataFolder = dataFolder;
  }

  /** Closes the console and starts it again, and with it the embedded hosts. */
  async restart(): Promise<void> {
    await this.core.stop();
    this.core = await startCore(this.#dataFolder);
  }

  static async open({ bare, hosts: size = 3 }: SiteOptions = { bare: false }): Promise<StartedSite> {
    const dataFolder = await mkdtemp(join(tmpdir(), 'minime-embedded-'));
    const core = await startCore(dataFolder);
    await core.call('embedded.start', { hosts: size, speed, bare, esxi: false });
    const up = await untilSnapshot(
      core,
      'everything to be up',
      ({ embedded, hosts }) =>
        embedded?.state === 'running' &&
        hosts.length === size &&
        hosts.every(({ connection, sections }) =>
          bare
            ? connection.state === 'bare'
            : connection.state === 'online' &&
              sections.cluster?.quorate === true &&
              // Before that, a host takes no VMs of others.
              sections.failover?.rejoined === true &&
              sections.policy?.policy != null,
        ),
    );
    return new StartedSite(core, bare ? '' : (up.embedded?.clusters[0]?.id ?? ''), dataFolder);
  }

  /** Folder for downloads. */
  get downloads(): string {
    return downloadsIn(this.#dataFolder);
  }

  readonly snapshot = (): Promise<Snapshot> => this.core.call('snapshot', {});

  readonly until = (what: string, holds: (now: Snapshot) => boolean): Promise<Snapshot> =>
    untilSnapshot(this.core, what, holds);

  /**
   * Waits until `find` returns something. The parts of the console's state arrive separately, not all at
   * once.
   */
  readonly seen = async <T>(what: string, find: (now: Snapshot) => T | undefined): Promise<T> => {
    let found: T | undefined;
    await this.until(what, (now) => {
      found = find(now);
      return found !== undefined;
    });
    return found as T;
  };

  /** Resolves with the operation once it has ended. */
  readonly ended = (operationId: string): Promise<Operation> =>
    this.seen('the operation to end', ({ operations }) =>
      operations.find(({ id, endedAt }) => id === operationId && endedAt !== undefined),
    );

  async close(): Promise<void> {
    await this.core.stop();
    await rm(this.#dataFolder, { recursive: true, force: true, maxRetries: 5, retryDelay: 100 });
  }
}

const downloadsIn = (dataFolder: string): string => join(dataFolder, 'downloads');

async function startCore(dataFolder: string): Promise<TestCore> {
  // A placeholder: embedded hosts run the host program in this process, not the file that is copied to them.
  const hostProgram = join(dataFolder, 'vmcl.cjs');
  await writeFile(hostProgram, '// The host program.\n');
  return await TestCore.start({
    dataFolder,
    downloadsFolder: downloadsIn(dataFolder),
    launchEmbedded: launchInProcess,
    resources: { hostProgram, hostFiles, embeddedProgram: '/nonexistent' },
  });
}

async function untilSnapshot(
  core: TestCore,
  what: string,
  holds: (now: Snapshot) => boolean,
): Promise<Snapshot> {
  let now = await core.call('snapshot', {});
  await core.until(
    async () => {
      now = await core.call('snapshot', {});
      return holds(now);
    },
    () => `${what}; ${JSON.stringify(now.operations)}`,
    patienceMs,
  );
  return now;
}
