import { link } from 'node:fs/promises';
import { join } from 'node:path';
import { hostDocuments } from '../../../../contract/cluster/documents.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import type { HostConfig } from '../../../../contract/host-api/manifest.ts';
import { temporaryFor } from '../../../../files/replaceFile.ts';
import type { ClusterEngine, EngineState } from '../../../ports/clusterEngine.ts';
import { diskSteps } from '../../../util/atomicFile.ts';
import { mkdir, rm, routeTo, watchFolder } from '../../../util/files.ts';
import { namesIn, readIfExists } from '../../../util/filesIfThere.ts';

/** `kept` survives a boot. `run` does not, like the run record that its documents are about. */
export interface DocumentFolders {
  kept: string;
  run: string;
}

const isName = (name: string): boolean => /^[\w-][\w.-]*$/.test(name);

/** The documents in a folder, one file each. */
export async function documentsIn(folder: string, prefix = ''): Promise<Map<string, string>> {
  const found = new Map<string, string>();
  for (const name of (await namesIn(folder)).filter((each) => isName(each) && each.startsWith(prefix))) {
    const text = await readIfExists(join(folder, name));
    if (text !== undefined) found.set(name, text);
  }
  return found;
}

/** Atomic. False if there is one of that name. */
export async function createDocumentIn(folder: string, name: string, text: string): Promise<boolean> {
  if (!isName(name)) throw new RangeError(`not a name of a document: ${name}`);
  await mkdir(folder, { recursive: true, mode: 0o700 });
  const temporary = temporaryFor(join(folder, name));
  try {
    await diskSteps.writeAndFlush(temporary, Buffer.from(text));
    await (routeTo(folder)?.renameIfFree ?? link)(temporary, join(folder, name));
    await diskSteps.flushFolder(folder);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
    throw error;
  } finally {
    await rm(temporary, { force: true });
  }
}

/**
 * The engine of a host that is alone: no Corosync, no Pacemaker, and so nothing that listens on its network or could reset
 * it. It is always a quorate cluster of one.
 */
export function aloneEngine({ clusterName, nodeName }: HostConfig, folders: DocumentFolders): ClusterEngine {
  const folderOf = (name: string): string =>
    name.startsWith(hostDocuments.diskNotes(nodeName)) ? folders.run : folders.kept;
  const documents = async (prefix: string): Promise<Map<string, string>> =>
    new Map([...(await documentsIn(folders.kept, prefix)), ...(await documentsIn(folders.run, prefix))]);
  const remove = (name: string): Promise<void> => rm(join(folderOf(name), name), { force: true });
  const refuse = (): Promise<never> => Promise.reject(needsCluster(nodeName));
  const nothing = async (): Promise<void> => undefined;
  return {
    state: async (): Promise<EngineState> => ({
      engine: 'running',
      alone: true,
      clusterName,
      localNode: nodeName,
      quorate: true,
      members: [{ name: nodeName, nodeId: 1, online: true, pacemaker: { state: 'online', dc: false } }],
      links: [],
      fencing: { method: 'none', agents: [], enabled: false, devices: [], watchdog: {}, history: [] },
      quorumDisks: [{ home: nodeName, mountedOn: nodeName, state: 'mounted' }],
      virtualIps: [],
      backupDisks: [],
      failures: [],
      trouble: [],
    }),
    documents,
    createDocument: (name, text) => createDocumentIn(folderOf(name), name, text),
    removeDocument: async (name, text) => {
      const found = (await documents(name)).get(name);
      if (found !== undefined && found === (text ?? found)) await remove(name);
    },
    removeDocuments: async (prefix) => {
      for (const name of (await documents(prefix)).keys()) await remove(name);
    },
    watch: (onChange) => {
      const watching = mkdir(folders.kept, { recursive: true, mode: 0o700 }).then(
        () =>
          watchFolder(
            folders.kept,
            () => onChange('state'),
            () => undefined,
          ),
        // Whoever writes a document learns why.
        () => undefined,
      );
      return { stop: () => void watching.then((watch) => watch?.stop()) };
    },
    publish: nothing,
    published: async () => new Map(),
    happened: async () => [],
    retryStartup: async () => [],
    stopWaiting: nothing,
    askWitness: nothing,
    countWitness: nothing,
    hold: nothing,
    cutStopShort: nothing,
    release: nothing,
    startParts: nothing,
    expectVotes: refuse,
    retryStart: nothing,
    retryStop: nothing,
    wasFencedSince: async () => false,
    lossOf: async () => ({ state: 'member' }),
    fence: refuse,
    fenceDevices: refuse,
    confirmFenced: refuse,
    addVirtualIp: refuse,
    moveVirtualIp: refuse,
    removeVirtualIp: refuse,
    addBackupDisk: refuse,
    removeBackupDisk: nothing,
  };
}

const needsCluster = (host: string): MinimeError =>
  new MinimeError({
    kind: 'unsupported',
    host,
    message: `That needs a cluster, and ${host} is a single host.`,
    remedy: 'Deploy a cluster with this host and others. It keeps its backups and its history.',
  });
