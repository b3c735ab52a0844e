import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { provide } from './needs.ts';
import { endAllProcesses, type FinishedProcess, longestSilenceS, runProcess } from './process.ts';
import type { Run, Suite } from './suites.ts';
import { errorsIn } from './vitestErrors.ts';
import { type Counts, readVitestReport } from './vitestReport.ts';

/** One name for all suites of this process, so that it can remove a lab that a suite left behind. */
const labName = `t${process.pid}`;
// With this, each start of Node loads all certificates, which takes four times as long. Tests stay on this machine.
delete process.env.NODE_EXTRA_CA_CERTS;

let isInterrupted = false;
for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.once(signal, () => {
    isInterrupted = true;
    endAllProcesses();
  });
}

const passed: Counts = { passed: 1, failed: 0, skipped: 0, failures: [], slowest: [] };
const failedWith = (text: string): Counts => ({ ...passed, passed: 0, failed: 1, failures: [text] });

const endOf = (argv: readonly string[], { code, fellSilent }: FinishedProcess): string =>
  `${argv.join(' ')} ${fellSilent ? `printed nothing for ${longestSilenceS} s` : `ended with exit code ${code}`}`;

async function runCommand(argv: readonly string[]): Promise<Counts> {
  const result = await runProcess(argv, { MINIME_LAB: labName });
  return result.code === 0
    ? passed
    : failedWith(`${endOf(argv, result)}\n${stripVTControlCharacters(result.output).slice(-12_000)}`);
}

async function runVitest({ project, files = [], env }: Extract<Run, { project: string }>): Promise<Counts> {
  const folder = mkdtempSync(join(tmpdir(), 'minime-test-'));
  const report = join(folder, 'report.json');
  // Tests on the same hosts build on each other: after one has failed, the others would only wait in vain.
  const bail = project === 'lab' ? ['--bail=1'] : [];
  const argv = ['npx', 'vitest', 'run', '--project', project, ...files, ...bail];
  try {
    const reporters = ['--reporter=verbose', '--reporter=json', `--outputFile.json=${report}`];
    const result = await runProcess([...argv, ...reporters], { ...env, MINIME_LAB: labName });
    const errors = `${errorsIn(result.output, project !== 'unit')}\n${endOf(argv, result)}`;
    if (!existsSync(report)) return failedWith(`${endOf(argv, result)}\n${errorsIn(result.output)}`);
    const counts = readVitestReport(report);
    if (result.code === 0) return counts;
    // Only the output has the expected and actual values, and errors outside of a test.
    const failures = [...counts.failures, errors];
    return { ...counts, failed: Math.max(1, counts.failed), failures };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Installs what the suite needs, runs it, and prints its result. Never rejects. */
export async function runSuite({ name, needs, runs }: Suite): Promise<Counts> {
  const started = Date.now();
  const parts: Counts[] = [];
  try {
    if (!isInterrupted) await provide(needs);
    for (const run of runs) {
      if (isInterrupted) throw new Error('Interrupted.');
      parts.push('argv' in run ? await runCommand(run.argv) : await runVitest(run));
    }
  } catch (error) {
    parts.push(failedWith(error instanceof Error ? error.message : String(error)));
  }
  if (needs.includes('lab') && parts.some(({ failed }) => failed > 0))
    await runCommand(['npx', 'tsx', 'test/lab/cli.ts', 'down']);

  const counts = sum(parts);
  const seconds = Math.round((Date.now() - started) / 1000);
  console.log(`${counts.failed === 0 ? 'ok    ' : 'NOT OK'} ${name}: ${countsText(counts)} (${seconds} s)`);
  const slow = counts.failed > 0 ? [] : counts.slowest.filter((file) => file.seconds >= 20);
  for (const file of slow) console.log(`       ${file.seconds} s: ${file.name}`);
  for (const failure of counts.failures) console.log(failure.replace(/^/gm, '       '));
  return { ...counts, failures: counts.failures.slice(0, counts.failed).map((text) => `${name}: ${text}`) };
}

export function sum(parts: readonly Counts[]): Counts {
  const total = (key: 'passed' | 'failed' | 'skipped'): number =>
    parts.reduce((count, part) => count + part[key], 0);
  return {
    passed: total('passed'),
    failed: total('failed'),
    skipped: total('skipped'),
    failures: parts.flatMap(({ failures }) => failures),
    slowest: parts.flatMap(({ slowest }) => slowest),
  };
}

export const countsText = (counts: Counts): string =>
  `${counts.passed} passed, ${counts.failed} failed, ${counts.skipped} skipped`;
