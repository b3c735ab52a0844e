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
  | { argv: readonly string[] }
  | { project: string; files?: readonly string[]; env?: Record<string, string> };

export interface Suite {
  name: string;
  needs: readonly Need[];
  runs: readonly Run[];
}

/** A suite of `npm run test:full`. */
export interface LongSuite extends Suite {
  /** Its duration on two quiet cores. Only used to choose what fits into CI's time. */
  minutes: number;
  /** Folders in which it finds faults that `npm test` would miss. */
  guards: readonly string[];
}

const npx = (...argv: string[]): Run => ({ argv: ['npx', ...argv] });
export const build: Run = { argv: ['node', 'scripts/build.mjs', '--quiet'] };
export const lab = (...names: string[]): Run => ({
  project: 'lab',
  files: names.map((name) => `test/lab/${name}.lab.test.ts`),
});
export const e2e = (...names: string[]): Run => ({
  project: 'e2e',
  files: names.map((name) => `test/e2e/${name}.e2e.test.ts`),
});

/** Steps of `npm test` that only need the processor. */
export const busySteps: readonly Suite[] = [
  {
    name: 'static',
    needs: [],
    runs: [
      ...['node', 'ui', 'pure'].map((part) => npx('tsc', '-p', `tsconfig.${part}.json`)),
      npx('oxlint', '--type-aware', '--deny-warnings'),
      npx('tsx', 'scripts/lint/check.ts'),
      npx('biome', 'check', '.'),
      npx('knip'),
      build,
    ],
  },
  { name: 'logic', needs: [], runs: [{ project: 'unit' }] },
];

/** Steps of `npm test` that need real time. Nothing runs beside them. */
export const timedSteps: readonly Suite[] = [
  { name: 'system', needs: ['system', 'sshd'], runs: [{ project: 'system' }, { project: 'sshd' }] },
  { name: 'browser', needs: ['chromium'], runs: [e2e('first-minute')] },
  { name: 'hosts', needs: ['lab'], runs: [lab('journey')] },
];

/** Built while the busy steps run. */
export const labImage: Run = npx('tsx', 'test/lab/cli.ts', 'image');
