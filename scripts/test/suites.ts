import { readdirSync } from 'node:fs';
import { releases } from '../../test/lab/names.ts';

/** What a suite needs from the operating system, besides Node and npm. */
export type Need = 'sshd' | 'lab' | 'chromium' | 'pacemaker' | 'images' | 'guestfish';

export interface Suite {
  name: string;
  group: 'static' | 'unit' | 'sshd' | 'lab' | 'e2e';
  needs: readonly Need[];
  /** Without these the suite skips some of its tests and reports which. */
  wants?: readonly Need[];
  /** A check runs one command and counts as one test. A vitest suite counts its tests. */
  run: { kind: 'check'; argv: readonly string[] } | { kind: 'vitest'; project: string; file?: string };
  timeoutMs: number;
  /**
   * By default, suites run one after the other. `beside` suites run in parallel to those, since they mostly
   * wait. After all of them come `hosts` (real lab hosts) and `browser` (only a browser).
   */
  pace?: 'beside' | 'hosts' | 'browser';
}

const minutes = (count: number): number => count * 60_000;

const check = (name: string, ...argv: string[]): Suite => ({
  name,
  group: 'static',
  needs: [],
  run: { kind: 'check', argv },
  timeoutMs: minutes(10),
});

const vitest = (
  group: Suite['group'],
  needs: readonly Need[],
  timeoutMs: number,
  project: string,
  file?: string,
): Suite => ({
  name: file === undefined ? group : `${group} ${file.replace(/^.*\/|\.(lab|e2e)\.test\.ts$/g, '')}`,
  group,
  needs,
  run: { kind: 'vitest', project, ...(file === undefined ? {} : { file }) },
  timeoutMs,
});

const filesIn = (folder: string, ending: string): string[] =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith(ending))
    .map((file) => `${folder}/${file}`)
    .sort();

/** The other end-to-end tests use embedded hosts, or none. */
const needsHosts = (file: string): boolean => /console/.test(file);

const needsOf = (labFile: string): Need[] => [
  ...(/pointFiles/.test(labFile) ? (['guestfish'] as const) : []),
  ...(['lab', 'sshd'] as const),
];

/** The disk image shared by all lab hosts of this release. Later suites find it on disk. */
const image = (release: string): Suite => ({
  name: `image of Debian ${release}`,
  group: 'lab',
  needs: ['lab'],
  // `nice`, because timing-sensitive unit tests run at the same time.
  run: { kind: 'check', argv: ['nice', 'npx', 'tsx', 'test/lab/cli.ts', 'image', '--release', release] },
  timeoutMs: minutes(20),
  pace: 'beside',
});

/** All suites, quick ones first. Each lab and e2e file is a suite of its own. */
export function allSuites(): Suite[] {
  const lab = filesIn('test/lab', '.lab.test.ts');
  const e2e = filesIn('test/e2e', '.e2e.test.ts');
  return [
    ...releases.map(image),
    { ...vitest('sshd', ['sshd'], minutes(15), 'sshd'), pace: 'beside' },
    check('types: node', 'npx', 'tsc', '-p', 'tsconfig.json'),
    check('types: renderer', 'npx', 'tsc', '-p', 'tsconfig.ui.json'),
    check('types: tests with code that runs in a page', 'npx', 'tsc', '-p', 'tsconfig.e2e.json'),
    check('types: contract and planner, without Node and DOM', 'npx', 'tsc', '-p', 'tsconfig.pure.json'),
    check('types: tests of contract and planner', 'npx', 'tsc', '-p', 'tsconfig.tests.json'),
    check('lint and dependency direction', 'npx', 'oxlint', '--type-aware', '--deny-warnings'),
    check('format', 'npx', 'biome', 'check', '.'),
    check('unused files, exports and dependencies', 'npx', 'knip'),
    check('build', 'node', 'scripts/build.mjs', '--quiet'),
    { ...vitest('unit', [], minutes(30), 'unit'), wants: ['pacemaker', 'images'] },
    ...lab.map(
      (file): Suite => ({ ...vitest('lab', needsOf(file), minutes(40), 'lab', file), pace: 'hosts' }),
    ),
    ...e2e.map(
      (file): Suite =>
        needsHosts(file)
          ? { ...vitest('e2e', ['chromium', 'lab'], minutes(30), 'e2e', file), pace: 'hosts' }
          : { ...vitest('e2e', ['chromium'], minutes(20), 'e2e', file), pace: 'browser' },
    ),
  ];
}

/**
 * The longest suites with real hosts. `cluster` and `outages` run from the hosts that `failover` deploys and keeps. If
 * they began at the same time, they would wait for that.
 */
const longest = [
  ...['lab failover', 'lab deployment', 'e2e console'],
  ...['lab cluster', 'lab outages', 'lab backup', 'lab olderRelease', 'lab pointFiles'],
];

/** Suites with real hosts in the order in which they begin: the longest first, so that none is left alone at the end. */
export function suitesWithHosts(suites: readonly Suite[]): Suite[] {
  const place = ({ name }: Suite): number =>
    longest.includes(name) ? longest.indexOf(name) : longest.length;
  return suites.filter(({ pace }) => pace === 'hosts').sort((one, other) => place(one) - place(other));
}
