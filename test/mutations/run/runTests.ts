import { resolve } from 'node:path';
import type { TestModule, Vitest } from 'vitest/node';
import type { NamedTest } from '../mutation.ts';
import { escapeRegExp } from './change.ts';
import type { Outcome } from './outcome.ts';

/** Runs tests of different files in new workers, and returns their outcomes in the same order. */
export async function runTests(vitest: Vitest, tests: readonly NamedTest[]): Promise<Outcome[]> {
  const pathOf = (file: string): string => resolve(vitest.config.root, file);
  const specifications = tests.flatMap(({ file, name }) => {
    // Vitest's filter joins the names of blocks and tests with a space alone.
    const testNamePattern = new RegExp(`^${escapeRegExp(name).replaceAll(' > ', ' (> )?')}$`);
    const project = vitest.projects.find((each) => each.matchesTestGlob(pathOf(file)));
    return project?.createSpecification(pathOf(file), { testNamePattern }) ?? [];
  });
  // If a worker dies, the result of an earlier run must not pass for a new one.
  for (const { project, moduleId } of specifications) vitest.state.clearFiles(project, [moduleId]);
  const testModules: TestModule[] = [];
  // Vitest runs nothing if it is given projects with different numbers of workers at once.
  for (const project of new Set(specifications.map((each) => each.project))) {
    const own = specifications.filter((each) => each.project === project);
    const ran = (await vitest.runTestSpecifications(own)).testModules;
    testModules.push(...ran.filter(({ moduleId }) => own.some((each) => each.moduleId === moduleId)));
  }
  return tests.map((test) =>
    outcomeOf(
      test,
      testModules.find(({ moduleId }) => moduleId === pathOf(test.file)),
    ),
  );
}

function outcomeOf({ file, name }: NamedTest, module: TestModule | undefined): Outcome {
  const invalid = (reason: string): Outcome => ({ state: 'invalid', reason });
  if (module === undefined) return invalid(`Vitest knows no test file ${file}.`);
  const [loadError] = module.errors();
  if (loadError !== undefined) return invalid(`${file} does not load: ${loadError.message}`);
  const named = [...module.children.allTests()].filter(({ fullName }) => fullName === name);
  if (named.length !== 1) return invalid(`${file} has ${named.length} tests with the name "${name}".`);

  const result = named[0]?.result();
  if (result?.state === 'passed') return { state: 'passed' };
  if (result?.state !== 'failed') return invalid('The test was skipped or did not end.');
  const { name: kind, message = '' } = result.errors[0] ?? {};
  // A change that names a variable which is gone fails any test, and so may a busy machine.
  if (kind === 'ReferenceError' || /^(Test|Hook) timed out/.test(message)) return invalid(message);
  return { state: 'failed', reason: message };
}
