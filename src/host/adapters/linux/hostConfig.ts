import { readFileSync, type Stats, statSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { MinimeError } from '../../../contract/errors.ts';
import { type HostConfig, hostConfigSchema } from '../../../contract/host-api/manifest.ts';
import { hostPaths } from '../../../contract/hostPaths.ts';
import { newerText } from '../../util/storedFile.ts';

/**
 * Undefined if this host belongs to no Minime cluster. Rejects with `invalid-input` if the file cannot be
 * parsed, and with `NewerError` if it is newer.
 */
export async function readHostConfig(path: string = hostPaths.hostConfig): Promise<HostConfig | undefined> {
  const now = Date.now();
  const found = cachedStat(path);
  const stamp = [path, found?.ino, found?.ctimeMs].join();
  if (known?.stamp === stamp) return structuredClone(known.config);
  const config = await readAnew(path);
  // The times of files may be as coarse as a second.
  if (found !== undefined && now - found.ctimeMs > 2000) known = { stamp, config: structuredClone(config) };
  return config;
}

/** The agent asks several times a second. */
let known: { stamp: string; config: HostConfig | undefined } | undefined;

/**
 * For a local file that is looked at so often that the kernel answers from memory. The way through the thread pool costs
 * several times as much. Undefined after any error.
 */
function cachedStat(path: string): Stats | undefined {
  try {
    return statSync(path, { throwIfNoEntry: false });
  } catch {
    return undefined;
  }
}

async function readAnew(path: string): Promise<HostConfig | undefined> {
  let text: string;
  try {
    text = await readFile(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
  const newer = newerText(text, hostConfigSchema, path);
  if (newer !== undefined) throw newer;
  try {
    return hostConfigSchema.parse(JSON.parse(text));
  } catch (error) {
    throw new MinimeError(
      {
        kind: 'invalid-input',
        message: `${path} cannot be understood.`,
        cause: 'It is damaged, or was changed by hand.',
        remedy: 'Deploy again from the console; what is already correct stays as it is.',
        details: String(error),
      },
      { cause: error },
    );
  }
}

/** For the start of the program, which chooses its engine and its quorum disks then. */
export function configAtStart(): HostConfig | undefined {
  try {
    return hostConfigSchema.parse(JSON.parse(readFileSync(hostPaths.hostConfig, 'utf8')));
  } catch {
    // `readHostConfig` says why.
    return undefined;
  }
}

/**
 * The HMAC key that signs all definitions. Rejects with `not-found` or `invalid-input`. Errors never contain
 * the key.
 */
export async function readClusterKey(path: string = hostPaths.clusterKey): Promise<Buffer> {
  const remedy = 'Deploy again from the console: it gives the key to every host.';
  let text: string;
  try {
    text = await readFile(path, 'utf8');
  } catch (error) {
    throw new MinimeError(
      { kind: 'not-found', message: `${path} cannot be read.`, remedy },
      { cause: error },
    );
  }
  if (!/^[0-9a-f]{64}$/i.test(text.trim())) {
    throw new MinimeError({
      kind: 'invalid-input',
      message: `${path} does not hold a key of 32 bytes.`,
      remedy,
    });
  }
  return Buffer.from(text.trim(), 'hex');
}
