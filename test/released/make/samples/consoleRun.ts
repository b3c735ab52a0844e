import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { openJsonFile } from '../../../../electron/console/files/jsonFile.ts';
import { openCiphertexts } from '../../../../electron/console/secrets/ciphertexts.ts';
import { windowStateSchema } from '../../../../electron/shell/windowState.ts';
import { filesIn, type Recording } from '../../formats/recording.ts';

/** Calls the writers of the Electron shell. Only Electron understands a ciphertext, so any bytes serve as one. */
export async function recordConsole(): Promise<Recording> {
  const folder = mkdtempSync(join(tmpdir(), 'minime-samples-'));
  try {
    const ciphertexts = await openCiphertexts(folder, pino());
    if (ciphertexts === null) throw new Error(`The console cannot store secrets in ${folder}.`);
    ciphertexts.byName.set('password:root@n1.invalid:22', Buffer.from('v11 throw-away').toString('base64'));
    await ciphertexts.save();
    const options = { schema: windowStateSchema.nullable(), fallback: null, now: Date.now() };
    const { file } = await openJsonFile(join(folder, 'electron/window.json'), options);
    await file.write({ bounds: { x: 10, y: 20, width: 1280, height: 800 }, maximized: true });
    return {
      moments: [{ name: 'the Electron shell', at: Date.now(), files: filesIn({ console: folder }) }],
      outputs: {},
    };
  } finally {
    rmSync(folder, { recursive: true });
  }
}
