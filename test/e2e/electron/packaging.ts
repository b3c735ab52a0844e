import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { FuseV1Options, getCurrentFuseWire } from '@electron/fuses';
import { projectFolder } from './shell.ts';

/** The fuses in the order of Electron's executable, and the values that Minime requires. */
export const fuses = {
  RunAsNode: false,
  EnableCookieEncryption: true,
  EnableNodeOptionsEnvironmentVariable: false,
  EnableNodeCliInspectArguments: false,
  EnableEmbeddedAsarIntegrityValidation: true,
  OnlyLoadAppFromAsar: true,
  LoadBrowserProcessSpecificV8Snapshot: false,
  GrantFileProtocolExtraPrivileges: false,
} as const;

/** Marks the position of the fuses in Electron's executable (@electron/fuses, constants). */
const SENTINEL = 'dL7pKGdnNz796PbbjQWNKmHXBZaB9tsX';

const opposites = Object.values(fuses).map((wanted) => (wanted ? '0' : '1'));

/** The fuses as an executable holds them, each set to the opposite of its required value. */
export const fuseWire = `${SENTINEL}${String.fromCharCode(1, opposites.length)}${opposites.join('')}\n`;

export async function fusesOf(executable: string): Promise<Record<string, boolean>> {
  const wire = (await getCurrentFuseWire(executable)) as unknown as Record<number, number>;
  return Object.fromEntries(
    Object.keys(fuses).map((name) => [
      name,
      wire[FuseV1Options[name as keyof typeof fuses]] === '1'.charCodeAt(0),
    ]),
  );
}

export interface Packaging {
  code: number;
  output: string;
}

/** Runs the packager like `npm run package`, but on a stand-in for the runtime. */
export function packageOn(
  runtime: string,
  output: string,
  options: readonly string[],
  tools: NodeJS.ProcessEnv = {},
  project: string = projectFolder,
): Promise<Packaging> {
  const builder = join(projectFolder, 'node_modules/electron-builder/cli.js');
  const settings = [`-c.electronDist=${runtime}`, `-c.directories.output=${output}`, ...options];
  const env = {
    ...process.env,
    ...tools,
    // With this variable, the packager believes that it is in its own tests, and links files instead of copying them.
    VITEST: undefined,
    // It refuses this address, so a tool that is missing fails the test instead of being downloaded.
    ELECTRON_BUILDER_BINARIES_MIRROR: 'no downloads in tests',
    NO_UPDATE_NOTIFIER: '1',
  };
  return new Promise((resolve) => {
    const child = execFile(
      process.execPath,
      [builder, '--publish', 'never', ...settings],
      { cwd: project, env, timeout: 120_000 },
      (_error, stdout, stderr) => resolve({ code: child.exitCode ?? -1, output: stdout + stderr }),
    );
  });
}
