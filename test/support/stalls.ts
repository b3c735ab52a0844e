import { aroundAll, beforeEach, expect } from 'vitest';
import { failOnStall, noteProgress } from './progress.ts';

/** Set-up of the lab's suites: a file fails if it hangs. A line that a test prints is progress. */
for (const method of ['log', 'error'] as const) {
  const print = console[method];
  console[method] = (...parts: unknown[]) => {
    noteProgress(`printed "${String(parts[0])}"`);
    print(...parts);
  };
}
beforeEach(({ task }) => noteProgress(`began the test "${task.name}"`));
aroundAll(async (runFile) => {
  await failOnStall(runFile(), () => expect.getState().currentTestName ?? 'the set-up');
});
