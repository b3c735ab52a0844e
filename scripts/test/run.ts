import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { Command } from 'commander';
import { ensureNeed } from './needs.ts';
import { runProcess } from './process.ts';
import { allSuites, type Suite, suitesWithHosts } from './suites.ts';
import { type Counts, readVitestReport } from './vitestReport.ts';

/**
 * The only test command. Prints a line for each suite when it ends. The last line is `N passed, N failed, N
 * skipped`.
 */

/** Seconds. A suite that takes at least this long lists its slowest tests, so runs can be compared. */
const listSlowestFrom = 100;

const reports = mkdtempSync(join(tmpdir(), 'minime-test-'));

async function runCheck(argv: readonly string[], timeoutMs: number): Promise<Counts> {
  const result = await runProcess(argv, { timeoutMs });
  if (result.code === 0) return { passed: 1, failed: 0, skipped: 0, failures: [], slowest: [] };
  const why = result.timedOut ? `gave no answer within ${timeoutMs / 1000} s\n` : '';
  return {
    passed: 0,
    failed: 1,
    skipped: 0,
    failures: [`${argv.join(' ')}\n${why}${result.output.slice(-8000)}`],
    slowest: [],
  };
}

async function runVitest(project: string, file: string | undefined, timeoutMs: number): Promise<Counts> {
  const report = join(reports, `${project}-${(file ?? 'all').replace(/[^a-z0-9]+/gi, '-')}.json`);
  const argv = ['npx', 'vitest', 'run', '--project', project, ...(file === undefined ? [] : [file])];
  const result = await runProcess(
    [...argv, '--reporter=default', '--reporter=json', `--outputFile.json=${report}`],
    { timeoutMs },
  );
  if (result.timedOut || !existsSync(report)) {
    const why = result.timedOut ? `gave no answer within ${timeoutMs / 1000} s` : 'ended without a report';
    return {
      passed: 0,
      failed: 1,
      skipped: 0,
      failures: [`${argv.join(' ')} ${why}\n${result.output.slice(-8000)}`],
      slowest: [],
    };
  }
  const counts = readVitestReport(report);
  if (counts.failed > 0) counts.failures.push(withDifferences(result.output));
  // Errors outside a test (an unhandled rejection) fail the run without failing a test.
  if (result.code !== 0 && counts.failed === 0) {
    counts.failed = 1;
    counts.failures.push(`${argv.join(' ')} exited with ${result.code}\n${result.output.slice(-8000)}`);
  }
  return counts;
}

/**
 * What vitest prints about failed tests at its end. The JSON report has only their messages, not the expected
 * and actual values.
 */
function withDifferences(output: string): string {
  const text = stripVTControlCharacters(output);
  const from = text.search(/^.*Failed (Tests|Suites) \d/m);
  return (from === -1 ? '' : text.slice(from)).slice(0, 16_000);
}

/** Installs what the suite needs. False if the suite must be skipped; then it also prints why. */
async function prepare(suite: Suite): Promise<boolean> {
  for (const need of suite.needs) {
    const reason = await ensureNeed(need, (line) => console.log(`    ${line}`));
    if (reason !== null) {
      console.log(`-   ${suite.name}: left out: ${reason}`);
      return false;
    }
  }
  for (const want of suite.wants ?? []) {
    const reason = await ensureNeed(want, (line) => console.log(`    ${line}`));
    if (reason !== null) console.log(`    ${suite.name}: not complete: ${reason}`);
  }
  return true;
}

async function runSuite(suite: Suite): Promise<Counts> {
  const started = Date.now();
  const counts =
    suite.run.kind === 'check'
      ? await runCheck(suite.run.argv, suite.timeoutMs)
      : await runVitest(suite.run.project, suite.run.file, suite.timeoutMs);
  const seconds = ((Date.now() - started) / 1000).toFixed(1);
  const mark = counts.failed === 0 ? 'ok ' : 'NOT OK';
  console.log(
    `${mark} ${suite.name}: ${counts.passed} passed, ${counts.failed} failed, ${counts.skipped} skipped (${seconds} s)`,
  );
  if (Number(seconds) >= listSlowestFrom && counts.slowest.length > 0) {
    console.log(
      `    slowest: ${counts.slowest.map(({ name, seconds }) => `${name} (${seconds} s)`).join('; ')}`,
    );
  }
  for (const failure of counts.failures) console.log(failure.replace(/^/gm, '      '));
  // Later entries may be vitest's own summary of all failures.
  for (const failure of counts.failures.slice(0, counts.failed))
    failed.push(`${suite.name}: ${shortened(failure)}`);
  return counts;
}

/** Printed again at the end, so they survive if the log is truncated. */
const failed: string[] = [];

const shortened = (failure: string): string =>
  failure
    .split('\n')
    .slice(0, 4)
    .map((line) => line.trim().slice(0, 300))
    .join('\n    ');

const command = new Command('npm test --')
  .option('--only <groups...>', 'run only these groups: static, unit, sshd, e2e, lab')
  .option('--match <text>', 'run only suites whose name contains this text')
  .parse();
const { only, match } = command.opts<{ only?: string[]; match?: string }>();
const suites = allSuites().filter(
  (suite) =>
    (only === undefined || only.includes(suite.group)) && (match === undefined || suite.name.includes(match)),
);
if (suites.length === 0) command.error('No suite of that name.');

const total = { passed: 0, failed: 0, skipped: 0 };
const add = (counts: Pick<Counts, 'passed' | 'failed' | 'skipped'>): void => {
  total.passed += counts.passed;
  total.failed += counts.failed;
  total.skipped += counts.skipped;
};
const carryOut = async (suite: Suite): Promise<void> => {
  try {
    add((await prepare(suite)) ? await runSuite(suite) : { passed: 0, failed: 0, skipped: 1 });
  } catch (error) {
    console.log(`NOT OK ${suite.name}: could not be run: ${String(error)}`);
    failed.push(`${suite.name}: could not be run: ${shortened(String(error))}`);
    add({ passed: 0, failed: 1, skipped: 0 });
  }
};
const inTurn = async (all: readonly Suite[]): Promise<void> => {
  for (const suite of all) await carryOut(suite);
};
const ofPace = (pace: Suite['pace']): Suite[] => suites.filter((suite) => suite.pace === pace);
// Suites run at the same time, so each needs a lab of its own name.
delete process.env.MINIME_LAB;
// With this, each start of Node loads all certificates, which takes four times as long. Tests stay on this machine.
delete process.env.NODE_EXTRA_CA_CERTS;
try {
  await Promise.all([inTurn(ofPace(undefined)), ...ofPace('beside').map(carryOut)]);
  const left = suitesWithHosts(suites);
  const takeNext = async (): Promise<void> => {
    for (let suite = left.shift(); suite !== undefined; suite = left.shift()) await carryOut(suite);
  };
  // Three at a time keep two cores busy. With more, hosts would miss their time limits.
  await Promise.all([inTurn(ofPace('browser')).then(takeNext), takeNext(), takeNext()]);
} finally {
  rmSync(reports, { recursive: true, force: true });
}
for (const failure of failed) console.log(`failed: ${failure}`);
console.log(`${total.passed} passed, ${total.failed} failed, ${total.skipped} skipped`);
process.exitCode = total.failed === 0 ? 0 : 1;
