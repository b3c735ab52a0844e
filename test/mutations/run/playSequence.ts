import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import type { JudgedSequence } from '../mutation.ts';
import type { Outcome } from './outcome.ts';

/** Plays a sequence in the project at `root`. Only the named rule counts as a failure: a crash breaks another one. */
export async function playSequence(root: string, { sequence, rule }: JudgedSequence): Promise<Outcome> {
  const child = spawn('npm', ['run', '--silent', 'disasters', '--', sequence], { cwd: root });
  const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  if (child.exitCode === 0 && /^HELD$/m.test(stdout)) return { state: 'passed' };
  const [line, broken] = /^BROKEN ([\w-]+).*/m.exec(stdout) ?? [];
  if (line === undefined) return { state: 'invalid', reason: `The judge gave no verdict. ${stderr}` };
  if (broken === rule) return { state: 'failed', reason: line };
  return { state: 'invalid', reason: `The judge named another rule than ${rule}: ${line}` };
}
