import { join } from 'node:path';

export const root = join(import.meta.dirname, '../..');

/** A build target. Its output is `out/<name>`. */
export interface Target {
  name: 'main' | 'preload' | 'renderer' | 'web' | 'cli' | 'host' | 'embedded';
  builder: 'electronVite' | 'webShell' | 'command' | 'hostProgram' | 'embeddedProgram';
  /** What the output depends on besides the sources that the bundler reports: files and folders, relative to the project. */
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
];

export const targets: readonly Target[] = [
  {
    name: 'main',
    builder: 'electronVite',
    inputs: ['electron.vite.config.ts', ...common],
    made: 'main.js',
  },
  {
    name: 'preload',
    builder: 'electronVite',
    inputs: ['electron.vite.config.ts', ...common],
    made: 'preload.cjs',
  },
  {
    name: 'renderer',
    builder: 'electronVite',
    // Vite does not list the style sheets that others import.
    inputs: ['src/ui', 'electron.vite.config.ts', ...common],
    made: 'index.html',
  },
  {
    name: 'web',
    builder: 'webShell',
    inputs: common,
    made: 'server.js',
  },
  {
    name: 'cli',
    builder: 'command',
    inputs: common,
    made: 'minime.js',
  },
  {
    name: 'host',
    builder: 'hostProgram',
    inputs: common,
    made: 'vmcl.cjs',
  },
  {
    name: 'embedded',
    builder: 'embeddedProgram',
    inputs: common,
    made: 'embedded.cjs',
  },
];
