import { hostname } from 'node:os';
import { join } from 'node:path';
import { MinimeError } from '../../src/contract/errors.ts';
import type { Finding } from '../../src/contract/finding.ts';
import { noWatches, type WatchesFile, watchesFileSchema } from './backups/vaultWatcher.ts';
import type { Clock } from './clock.ts';
import { type LockHolder, lockFolder } from './files/folderLock.ts';
import { type JsonFile, type JsonFileOptions, openJsonFile } from './files/jsonFile.ts';
import {
  createInventory,
  emptyInventory,
  type Inventory,
  inventoryFileSchema,
} from './inventory/inventory.ts';
import { noOperations, type OperationsFile, operationsFileSchema } from './operations/operationsLog.ts';
import {
  createSettings,
  defaultSettings,
  type SettingsStore,
  settingsFileSchema,
} from './settings/settings.ts';

export interface DataFiles {
  inventory: Inventory;
  settings: SettingsStore;
  watches: { value: WatchesFile; file: JsonFile<WatchesFile> };
  /**
   * The operations of the last console, finished or interrupted, and the file where this console records its
   * own.
   */
  operations: { initial: OperationsFile; file: JsonFile<OperationsFile> };
  /** The process that holds the folder. Null if this console may write. */
  holder: LockHolder | null;
  /** Problems with the files that the admin should know about. */
  notices: Finding[];
  /** Releases the folder for other consoles. */
  release: () => Promise<void>;
}

/**
 * Opens the data folder. If another console already uses it, this one is read-only: it shows everything, but
 * rejects every change with `conflict`.
 */
export async function openDataFiles(folder: string, clock: Clock): Promise<DataFiles> {
  const lock = await lockFolder(folder);
  const { holder } = lock;
  const notices: Finding[] = holder === null ? [] : [usedElsewhere(folder, holder)];

  const open = async <T>(name: string, what: Pick<JsonFileOptions<T>, 'schema' | 'fallback'>) => {
    const opened = await openJsonFile(join(folder, name), {
      ...what,
      now: clock.now(),
      readOnly: holder !== null,
    });
    if (opened.notice !== undefined) notices.push(opened.notice);
    return { value: opened.value, file: holder === null ? opened.file : refusing<T>(holder) };
  };

  try {
    const hosts = await open('hosts.json', { schema: inventoryFileSchema, fallback: emptyInventory });
    const settings = await open('settings.json', { schema: settingsFileSchema, fallback: defaultSettings });
    const operations = await open('operations.json', {
      schema: operationsFileSchema,
      fallback: noOperations,
    });
    return {
      inventory: createInventory(hosts.value, { file: hosts.file, clock }),
      settings: createSettings(settings.value, settings.file),
      watches: await open('vaults.json', { schema: watchesFileSchema, fallback: noWatches }),
      operations: {
        // The operations of the other console are still running, not interrupted.
        initial: holder === null ? operations.value : noOperations,
        file: operations.file,
      },
      notices,
      holder,
      release: () => lock.release(),
    };
  } catch (error) {
    await lock.release();
    throw error;
  }
}

function refusing<T>(holder: LockHolder): JsonFile<T> {
  return {
    write: () => Promise.reject(heldElsewhere(holder)),
  };
}

export function heldElsewhere(holder: LockHolder): MinimeError {
  return new MinimeError({
    kind: 'conflict',
    message: 'Hosts and settings cannot be changed here: another console has the data folder open.',
    cause: describe(holder),
    remedy: 'Make the change there, or close it and start this console again.',
  });
}

function usedElsewhere(folder: string, holder: LockHolder): Finding {
  // The lock of a dead console is replaced, but its death cannot always be known, as on another machine.
  const isKnown = holder.machine === hostname() && (holder.sign !== undefined || holder.started !== null);
  const wayOut = isKnown ? '' : ` If it no longer runs, delete ${join(folder, 'lock')} first.`;
  return {
    id: 'data-folder-in-use',
    severity: 'warning',
    subject: folder,
    title:
      'Another console has the same data folder open. Hosts and settings can be seen here but not changed.',
    cause: describe(holder),
    remedy: `Close the other one and start this console again, or give it a folder of its own with MINIME_DATA.${wayOut}`,
  };
}

function describe(holder: LockHolder): string {
  return `It is process ${holder.pid} on ${holder.machine}.`;
}
