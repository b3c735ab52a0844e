// A hook of electron-builder, which loads this file by itself.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { AfterPackContext } from 'electron-builder';

/** The processors in the order of the packager's enum `Arch`. */
const processors = ['ia32', 'x64', 'arm', 'arm64', 'universal'];
const suffixes: Record<string, string> = { linux: '-gnu', win32: '-msvc' };

/**
 * Refuses to pack for a system or processor whose keyring addon is not installed. npm installs only that of the current
 * machine, and the packager would put it into any package, where it could never be loaded.
 */
export function beforePack({ electronPlatformName: system, arch, packager }: AfterPackContext): void {
  const target = `${system}-${processors[arch]}`;
  const addon = `@napi-rs/keyring-${target}${suffixes[system] ?? ''}`;
  if (existsSync(join(packager.projectDir, 'node_modules', addon))) return;
  throw new Error(
    `Minime cannot be packed for ${target}, because ${addon} is not installed. Run "npm ci" and "npm run package" on such a machine.`,
  );
}
