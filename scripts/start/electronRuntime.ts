import { existsSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';

const DOWNLOAD_HOST = 'https://github.com/electron/electron/releases/';
const PROBE_MS = 4_000;

/**
 * The folder of the package `electron`: a checkout's own, or one that is installed beside Minime and has at least
 * this major version. Null if there is none.
 */
export function findPackage(root: string, oldestMajor: number): string | null {
  const beside = basename(dirname(root)) === 'node_modules' ? [join(root, '../electron')] : [];
  const isRecent = (folder: string): boolean => {
    const manifest = existing(join(folder, 'package.json'));
    if (manifest === null) return false;
    const { version } = JSON.parse(readFileSync(manifest, 'utf8')) as { version: string };
    return Number.parseInt(version, 10) >= oldestMajor;
  };
  return [join(root, 'node_modules/electron'), ...beside].find(isRecent) ?? null;
}

/**
 * Path of Electron's executable, or null if it is not on disk. Searches as the electron package does, but
 * never imports that package: that would start the download.
 */
export function findRuntime(packageFolder: string, environment: NodeJS.ProcessEnv): string | null {
  if (environment.ELECTRON_EXEC_PATH) return existing(environment.ELECTRON_EXEC_PATH);
  const pathFile = join(packageFolder, 'path.txt');
  const name = existsSync(pathFile) ? readFileSync(pathFile, 'utf8').trim() : null;
  if (environment.ELECTRON_OVERRIDE_DIST_PATH) {
    return existing(join(environment.ELECTRON_OVERRIDE_DIST_PATH, name ?? 'electron'));
  }
  return name === null ? null : existing(join(packageFolder, 'dist', name));
}

const existing = (path: string) => (existsSync(path) ? path : null);

/** Null if the download host answers within a few seconds, with whatever answer. */
export async function probeDownloadHost(): Promise<string | null> {
  try {
    await fetch(DOWNLOAD_HOST, { method: 'HEAD', redirect: 'manual', signal: AbortSignal.timeout(PROBE_MS) });
    return null;
  } catch {
    return 'github.com does not answer';
  }
}
