import { join } from 'node:path';

export const root = join(import.meta.dirname, '../..');

/** A build target. Its output is `out/<name>`. */
export interface Target {
  name: 'main' | 'preload' | 'renderer' | 'web' | 'cli' | 'host' | 'embedded';
  builder: 'electronVite' | 'webShell' | 'command' | 'hostProgram' | 'embeddedProgram';
  /** Files and folders, relative to the project. Their content decides whether the output is current. */
  inputs: readonly string[];
  /** A file that exists in the output only after a finished build. */
  made: string;
}

/** A new dependency or compiler setting can change any output. */
const common = [
  'package.json',
  'package-lock.json',
  'tsconfig.base.json',
  'scripts/build.mjs',
  'scripts/build',
  'src/contract',
  'src/planner',
  'src/provision',
  'src/util',
];

export const targets: readonly Target[] = [
  {
    name: 'main',
    builder: 'electronVite',
    inputs: ['electron', 'electron.vite.config.ts', ...common],
    made: 'main.js',
  },
  {
    name: 'preload',
    builder: 'electronVite',
    inputs: ['electron/preload.ts', 'electron/shell', 'electron.vite.config.ts', ...common],
    made: 'preload.cjs',
  },
  {
    name: 'renderer',
    builder: 'electronVite',
    inputs: ['src/ui', 'electron.vite.config.ts', ...common],
    made: 'index.html',
  },
  {
    name: 'web',
    builder: 'webShell',
    inputs: ['electron/web', 'electron/console', ...common],
    made: 'server.js',
  },
  {
    name: 'cli',
    builder: 'command',
    inputs: ['scripts/start', 'electron/web/options.ts', ...common],
    made: 'minime.js',
  },
  {
    name: 'host',
    builder: 'hostProgram',
    inputs: ['src/host', ...common],
    made: 'vmcl.cjs',
  },
  {
    name: 'embedded',
    builder: 'embeddedProgram',
    inputs: ['src/embedded', 'src/host', ...common],
    made: 'embedded.cjs',
  },
];
