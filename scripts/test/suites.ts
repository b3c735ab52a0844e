/** What a suite needs from the operating system, besides Node and npm. */
export type Need =
  | 'system'
  | 'sshd'
  | 'lab'
  | 'chromium'
  | 'guestfish'
  | 'machines'
  | 'packagers'
  | 'lts'
  | 'pyvmomi'
  | 's3'
  | 'vcsim'
  | 'windows';

/** A command counts as one test. A run of vitest counts its tests. */
export type Run =
  { argv: readonly string[] } | { project: string; files?: readonly string[]; env?: Record<string, string> };

export interface Suite {
  name: string;
  needs: readonly Need[];
  runs: readonly Run[];
}

/** A suite of `npm run test:full`. */
export interface LongSuite extends Suite {
  /** Its duration on two quiet cores. Only used to choose what fits into CI's time. */
  minutes: number;
  /** Folders in which it finds faults that `npm run test:all` would miss. */
  guards: readonly string[];
}

export const npx = (...argv: string[]): Run => ({ argv: ['npx', ...argv] });
export const build: Run = { argv: ['node', 'scripts/build.mjs', '--quiet'] };
export const lab = (...names: string[]): Run => ({
  project: 'lab',
  files: names.map((name) => `test/lab/${name}.lab.test.ts`),
});
export const e2e = (...names: string[]): Run => ({
  project: 'e2e',
  files: names.map((name) => `test/e2e/${name}.e2e.test.ts`),
});
