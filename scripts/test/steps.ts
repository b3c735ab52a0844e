import { build, e2e, lab, npx, type Run, type Suite } from './suites.ts';

/** The steps of `npm test`. They need nothing but Node. */
export const quickSteps: readonly Suite[] = [
  {
    name: 'source',
    needs: [],
    runs: [
      ...['node', 'ui', 'pure'].map((part) => npx('tsc', '-p', `tsconfig.${part}.json`)),
      npx('biome', 'check', '.'),
      npx('tsx', 'scripts/lint/check.ts'),
    ],
  },
  { name: 'quick', needs: [], runs: [{ project: 'unit', env: { TEST_PART: 'quick' } }] },
];

/** The further steps of `npm run test:all` that keep the processor busy. */
export const busySteps: readonly Suite[] = [
  {
    name: 'lint',
    needs: [],
    runs: [
      npx('tsc', '-p', 'tsconfig.host.json'),
      npx('oxlint', '--type-aware', '--deny-warnings'),
      npx('knip'),
      build,
    ],
  },
  {
    name: 'lengthy',
    needs: [],
    runs: [
      { project: 'unit', env: { TEST_PART: 'lengthy' } },
      // It replaces modules, which the files of the project `unit` share.
      { project: 'slow', files: ['electron/console/deploy/membership/change.slow.test.ts'] },
    ],
  },
  {
    name: 'disasters',
    needs: [],
    runs: [
      { project: 'slow', files: ['test/site-disasters/kept.slow.test.ts'] },
      npx('tsx', 'test/site-disasters/main.ts', '--cases', '300', '--seed', 'source'),
    ],
  },
];

/** The steps of `npm run test:all` that need real time. Nothing runs beside them. */
export const timedSteps: readonly Suite[] = [
  { name: 'system', needs: ['system', 'sshd'], runs: [{ project: 'system' }, { project: 'sshd' }] },
  { name: 'browser', needs: ['chromium'], runs: [e2e('first-minute')] },
  { name: 'hosts', needs: ['lab'], runs: [lab('journey')] },
];

/** The image is built while the busy steps run. */
export const labImage: Run = npx('tsx', 'test/lab/cli.ts', 'image');

const namesOf = (steps: readonly Suite[]): string[] => steps.map(({ name }) => name);
const rest = namesOf([...busySteps, ...timedSteps]);

/** Names that stand for steps. All but `rest` were steps of earlier releases, and run the same tests as then. */
export const groups = new Map(
  Object.entries({
    rest,
    static: ['source', 'lint'],
    logic: ['quick', 'lengthy'],
    unit: ['quick', 'lengthy'],
    sshd: ['system'],
    e2e: ['browser'],
    lab: ['hosts'],
    lts: namesOf(quickSteps),
  }),
);

export function stepsNamedBy(args: readonly string[], isTestAll: boolean): string[] {
  if (args.length > 0) return args.flatMap((name) => groups.get(name) ?? name);
  return [...namesOf(quickSteps), ...(isTestAll ? rest : [])];
}
