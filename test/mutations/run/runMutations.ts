import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { createVitest, type Vitest } from 'vitest/node';
import type { Mutation } from '../mutation.ts';
import { applyChange } from './change.ts';
import { copyProject } from './copyProject.ts';
import type { Outcome } from './outcome.ts';
import { playSequence } from './playSequence.ts';
import { runTests } from './runTests.ts';

const keyOf = (check: Mutation['caughtBy']): string => JSON.stringify(check);

const inOneLine = (text: string): string => stripVTControlCharacters(text).replace(/\s+/g, ' ').slice(0, 400);

/** Tries each change in a copy of the project at `root`, prints the verdicts, and returns the exit code. */
export async function runMutations(
  root: string,
  mutations: readonly Mutation[],
  { verbose = false }: { verbose?: boolean } = {},
): Promise<number> {
  const copy = copyProject(root);
  process.chdir(copy);
  // One instance serves all entries, so that only the changed file is compiled again.
  const vitest = await createVitest('test', { root: copy, watch: false, reporters: [{}] });
  let missed = 0;
  try {
    await vitest.standalone();
    const unchanged = await checkUnchanged(vitest, mutations);
    for (const mutation of mutations) {
      const { isCaught, reason } = await verdictOf(vitest, mutation, unchanged.get(keyOf(mutation.caughtBy)));
      if (!isCaught) missed++;
      const details = isCaught && !verbose ? '' : ` ${inOneLine(reason)}`;
      console.log(`${isCaught ? 'caught' : 'MISSED'} ${mutation.name}: ${mutation.promise}${details}`);
    }
  } finally {
    await vitest.close();
    process.chdir(root);
  }
  console.log(`${mutations.length - missed} caught, ${missed} missed`);
  return missed === 0 ? 0 : 1;
}

/**
 * Runs each check once without any change. Tests share a run because loading the product takes most of the time.
 * Those of one file do not: a test that needs an earlier one would pass here, and later fail whatever the change is.
 */
async function checkUnchanged(
  vitest: Vitest,
  mutations: readonly Mutation[],
): Promise<Map<string, Outcome | undefined>> {
  const outcomes = new Map<string, Outcome | undefined>();
  const checks = mutations.map(({ caughtBy }) => caughtBy);
  // This takes many minutes, and `npm run test:full` ends a command that prints nothing for ten.
  const showProgress = (): void =>
    console.error(`${outcomes.size} of ${new Set(checks.map(keyOf)).size} checks have run without a change.`);
  for (const check of checks) {
    if (!('sequence' in check)) continue;
    outcomes.set(keyOf(check), await playSequence(vitest.config.root, check));
    showProgress();
  }
  let left = checks.filter((check) => 'file' in check);
  while (left.length > 0) {
    const tests = [...new Map(left.map((test) => [test.file, test])).values()];
    const results = await runTests(vitest, tests);
    for (const [index, test] of tests.entries()) outcomes.set(keyOf(test), results[index]);
    left = left.filter((test) => !outcomes.has(keyOf(test)));
    showProgress();
  }
  return outcomes;
}

async function verdictOf(
  vitest: Vitest,
  mutation: Mutation,
  unchanged: Outcome | undefined,
): Promise<{ isCaught: boolean; reason: string }> {
  if (unchanged?.state !== 'passed')
    return { isCaught: false, reason: `Its check does not pass without the change. ${unchanged?.reason}` };
  const changed = await checkChanged(vitest, mutation).catch(
    (error: unknown): Outcome => ({ state: 'invalid', reason: String(error) }),
  );
  if (changed?.state === 'failed') return { isCaught: true, reason: changed.reason };
  if (changed?.state === 'passed')
    return { isCaught: false, reason: 'Its check still passes with the change.' };
  return { isCaught: false, reason: `The change proves nothing. ${changed?.reason}` };
}

async function checkChanged(vitest: Vitest, mutation: Mutation): Promise<Outcome | undefined> {
  const { root } = vitest.config;
  const { file, caughtBy } = mutation;
  const path = join(root, file);
  if (!path.startsWith(`${root}/`)) throw new Error(`${file} is outside the project.`);
  const write = async (source: string): Promise<void> => {
    await writeFile(path, source);
    vitest.invalidateFile(path);
  };
  const original = await readFile(path, 'utf8');
  await write(await applyChange(original, mutation));
  try {
    return 'sequence' in caughtBy
      ? await playSequence(root, caughtBy)
      : (await runTests(vitest, [caughtBy]))[0];
  } finally {
    await write(original);
  }
}
