import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import type { Logger } from 'pino';
import type { CallResult, ConsoleEvent, Snapshot } from '../../src/contract/console-api/consoleApi.ts';
import { createBackupCalls } from './backups/backupCalls.ts';
import { createDiskCalls } from './backups/diskCalls.ts';
import { createFileCalls } from './backups/files/fileCalls.ts';
import { defaultDownloadsFolder } from './backups/files/newFile.ts';
import { createMachineCalls } from './backups/machineCalls.ts';
import { createVaultCalls } from './backups/vaultCalls.ts';
import { VaultWatcher } from './backups/vaultWatcher.ts';
import { type Clock, systemClock } from './clock.ts';
import { createClusterCalls } from './clusters/clusterCalls.ts';
import { createHostCalls } from './clusters/hostCalls.ts';
import { createMembers } from './clusters/members.ts';
import { openDataFiles } from './dataFiles.ts';
import { nodeProblem, probeOf, programDiffers, readHostResources } from './deploy/index.ts';
import { type CallHandlers, createDispatch } from './dispatch.ts';
import { createEmbeddedCalls } from './embedded/embeddedCalls.ts';
import { EmbeddedCluster } from './embedded/embeddedCluster.ts';
import { type LaunchEmbedded, launchWorker } from './embedded/program.ts';
import { createEventHub } from './events.ts';
import { createDrillCalls } from './failover/drillCalls.ts';
import { thisEditor } from './failover/editor.ts';
import { createFailoverCalls } from './failover/failoverCalls.ts';
import { createNotificationCalls } from './failover/notificationCalls.ts';
import { keepReadiness } from './failover/readiness.ts';
import { followRecords } from './failover/records.ts';
import { createVirtualIpCalls } from './failover/virtualIpCalls.ts';
import { createGlanceCalls } from './glance/glanceCalls.ts';
import { createHostPowerCalls } from './host-power/hostPowerCalls.ts';
import { createSiteCalls } from './host-power/siteCalls.ts';
import { rememberHosts } from './inventory/lastKnown.ts';
import { createOperations } from './operations/operations.ts';
import { createOperationsLog } from './operations/operationsLog.ts';
import { createPrompts } from './prompts/prompts.ts';
import type { SecretStorage } from './secrets/secretStorage.ts';
import { createSessions } from './sessions/sessions.ts';
import { createSshLinks } from './sessions/sshLink.ts';
import { type SshEnvironment, systemEnvironment } from './ssh/config/resolve.ts';
import { streamOpeners } from './streams/openers.ts';
import { type ConnectStreams, createStreams } from './streams/streams.ts';
import { createSupportCalls } from './support/supportCalls.ts';
import { notDuringUpdates } from './updates/notDuringUpdates.ts';
import { createUpdateCalls } from './updates/updateCalls.ts';
import { createVmCalls } from './vms/vmCalls.ts';
import { findEsxiHosts } from './vmware/foundHosts.ts';
import { createVmwareCalls } from './vmware/vmwareCalls.ts';

/** How long operations may take to end cleanly when the core is closed. */
const CANCEL_MS = 10_000;

export interface ConsoleCoreOptions {
  /** Created if missing. Only one console at a time writes to it. */
  dataFolder: string;
  shell: Snapshot['app']['shell'];
  version: string;
  secretStorage: SecretStorage;
  /**
   * What deployment installs on hosts (the bundled vmcl and the folder resources/host), and the program of
   * the embedded hosts.
   */
  resources: { hostProgram: string; hostFiles: string; embeddedProgram: string };
  logger: Logger;
  clock?: Clock;
  /** Where support files and files from restore points are saved. Default: the user's download folder. */
  downloadsFolder?: string;
  /** Home directory, user and agent for logins. Default: those of this process. */
  sshEnvironment?: SshEnvironment;
  /** Runs the embedded hosts somewhere other than in a worker of this process. For tests and benchmarks. */
  launchEmbedded?: LaunchEmbedded;
  /** Also checks answers and events against the contract. For development and tests. */
  checkOutputs?: boolean;
}

/** Everything behind the renderer, the same in both shells. */
export interface ConsoleCore {
  /** Never rejects. Name and input are untrusted. */
  call(name: string, input: unknown): Promise<CallResult<unknown>>;
  onEvent(listener: (event: ConsoleEvent) => void): () => void;
  /** Connects the streams of one page (`src/contract/console-api/stream.ts`). */
  connectStreams: ConnectStreams;
  /** Cancels operations, closes connections, releases the data folder. */
  dispose(): Promise<void>;
}

/** Reads the data folder and connects to all hosts. Rejects with `storage` if the folder is unusable. */
export async function createConsoleCore(options: ConsoleCoreOptions): Promise<ConsoleCore> {
  // V8 would let the heap grow up to fourfold before it collects garbage, and a console stays open all day.
  setFlagsFromString('--heap-growing-percent=50');
  const { shell, version, secretStorage, resources, logger, clock = systemClock } = options;
  const checkOutputs = options.checkOutputs ?? false;

  const files = await openDataFiles(options.dataFolder, clock);
  const { inventory, settings, holder, release } = files;
  const notices = [...files.notices, ...(secretStorage.notices ?? [])];
  const events = createEventHub(checkOutputs);
  const log = createOperationsLog(files.operations.initial, { file: files.operations.file, logger });
  const operations = notDuringUpdates(createOperations({ events, clock, logger, log }), () =>
    sessions.views(),
  );
  const prompts = createPrompts(events);
  const environment = options.sshEnvironment ?? systemEnvironment();
  const links = createSshLinks({
    prompts,
    secretStorage,
    logger,
    environmentOf: (entry) => (entry?.embedded === true ? embedded.environment : environment),
  });
  const hostResources = () =>
    readHostResources(resources.hostFiles, resources.hostProgram, version, join(options.dataFolder, 'node'));
  const sessions = createSessions({
    openLink: (entry) => links.open(entry),
    consoleVersion: version,
    programChecks: {
      async differs(host, signal) {
        try {
          return await programDiffers(probeOf(host, signal), await hostResources());
        } catch (error) {
          if (!signal.aborted)
            logger.warn({ host: host.label, err: error }, 'host programs were not compared');
          return false;
        }
      },
      nodeProblem: (host, signal) => nodeProblem(probeOf(host, signal)).catch(() => undefined),
    },
    events,
    clock,
    logger,
  });

  const editor = thisEditor();
  const embedded = new EmbeddedCluster({
    dataFolder: options.dataFolder,
    version,
    inventory,
    sessions,
    events,
    logger,
    launch: options.launchEmbedded ?? (() => launchWorker(resources.embeddedProgram)),
  });
  const records = followRecords({ sessions, events, logger });
  const readiness = keepReadiness({
    views: () => sessions.views(),
    events,
    clock,
    logger,
    records: (clusterId) => records.of(clusterId),
  });

  const members = createMembers({ inventory, sessions, events, logger });
  const found = findEsxiHosts({ inventory, sessions, links, events, logger });
  const watcher = new VaultWatcher({ ...files.watches, secretStorage, events, clock });
  const downloads = async () => options.downloadsFolder ?? (await defaultDownloadsFolder());

  const handlers = {
    snapshot: () => ({
      sequence: events.sequence(),
      app: { version, shell, secretStorage: secretStorage.kind, notices },
      settings: settings.get(),
      hosts: sessions.views(),
      prompts: prompts.open(),
      operations: operations.list(),
      readiness: readiness.list(),
      embedded: embedded.view(),
      foundEsxi: found.list(),
      watchedVaults: watcher.list(),
    }),
    async 'settings.set'(change) {
      const changed = await settings.set(change);
      events.emit('settings.changed', changed);
      return changed;
    },
    'prompts.answer'({ promptId, answer }) {
      prompts.answer(promptId, answer);
      return {};
    },
    'operations.cancel'({ operationId }) {
      operations.cancel(operationId);
      return {};
    },
    'operations.dismiss'({ operationId }) {
      operations.dismiss(operationId);
      return {};
    },
    ...createFailoverCalls({ sessions, records, editor }),
    ...createVmCalls({ sessions, operations, editor }),
    ...createNotificationCalls({ sessions, editor }),
    ...createVirtualIpCalls({ sessions, editor }),
    ...createBackupCalls({ sessions, editor }),
    ...createVmwareCalls({ sessions, found, editor }),
    ...createDiskCalls({ sessions, editor }),
    ...createVaultCalls({ sessions, watcher, clock, editor }),
    ...createMachineCalls({ sessions, links, program: () => readFile(resources.hostProgram) }),
    ...createFileCalls({ sessions, operations, folder: downloads }),
    ...createSupportCalls({
      sessions,
      operations,
      folder: downloads,
      clock,
      app: { version, shell, notices },
    }),
    ...createDrillCalls({ sessions, operations, records, editor }),
    ...createHostPowerCalls({ sessions, operations, editor, embedded }),
    ...createSiteCalls({ sessions, operations, editor }),
    ...createUpdateCalls({ sessions, operations, editor }),
    ...createEmbeddedCalls(embedded, holder),
    ...createGlanceCalls(sessions),
    ...createHostCalls({ inventory, sessions, operations, events, members, links }),
    ...createClusterCalls({
      sessions,
      members,
      operations,
      editor,
      logger,
      embedded: () => embedded.view(),
      version,
      hostResources,
    }),
  } satisfies CallHandlers;

  const endRemembering = rememberHosts({ inventory, sessions, events, logger });
  for (const entry of inventory.list()) if (entry.embedded !== true) sessions.open(entry).connect();
  await embedded.resume(holder === null);

  return {
    call: createDispatch(handlers, { logger, checkOutputs }),
    onEvent: (listener) => events.onEvent(listener),
    connectStreams: createStreams(streamOpeners(sessions), logger),
    async dispose() {
      // Operations that ignore the cancellation end when their connections close.
      await Promise.race([operations.dispose(), delay(CANCEL_MS, undefined, { ref: false })]);
      endRemembering();
      members.dispose();
      found.dispose();
      watcher.dispose();
      readiness.dispose();
      records.dispose();
      sessions.dispose();
      await embedded.dispose();
      await release();
    },
  };
}
