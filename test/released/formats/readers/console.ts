import { join } from 'node:path';
import { pino } from 'pino';
import { type DataFiles, openDataFiles } from '../../../../electron/console/dataFiles.ts';
import { openCiphertexts } from '../../../../electron/console/secrets/ciphertexts.ts';
import { windowStateSchema } from '../../../../electron/shell/windowState.ts';
import { bySchema, type NoReader, type Reader, whole } from '../sample.ts';

const dataFile = (pick: (files: DataFiles) => object): Reader =>
  whole(async ({ folder, host }) => {
    const files = await openDataFiles(join(folder, 'console'), host.clock);
    await files.release();
    return { format: 1, ...pick(files) };
  });

export const consoleReaders = {
  consoleHosts: dataFile(({ inventory }) => ({ hosts: inventory.list() })),
  consoleSettings: dataFile(({ settings }) => ({ settings: settings.get() })),
  consoleOperations: dataFile(({ operations }) => operations.initial),
  watchedVaults: dataFile(({ watches }) => watches.value),
  consoleSecrets: { readBy: 'stored.test.ts, which has the passphrase' },
  electronSecrets: whole(async ({ folder }) => {
    const opened = await openCiphertexts(join(folder, 'console'), pino());
    return { format: 1, secrets: Object.fromEntries(opened?.byName ?? []) };
  }),
  windowState: bySchema(windowStateSchema),
} satisfies Record<string, Reader | NoReader>;
