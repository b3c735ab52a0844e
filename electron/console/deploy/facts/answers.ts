import { MinimeError } from '../../../../src/contract/errors.ts';
import { type PathTest, testCommand, unreadablePath } from '../../ssh/command/files.ts';
import type { ExecResult } from '../../ssh/remoteHost.ts';
import type { Probe } from './probe.ts';

/** Questions for tools that also use their exit code to say "no". A tool that fails makes them reject with `tool-failed`. */

const noAnswer = (
  { label: host }: Probe,
  argv: readonly string[],
  { code, stderr }: ExecResult,
): MinimeError =>
  new MinimeError({
    kind: 'tool-failed',
    host,
    message: `${argv.slice(0, 2).join(' ')} failed on ${host} with exit code ${code}.`,
    cause: stderr.trim().slice(-500) || undefined,
    remedy: 'Fix the cause, then try again.',
  });

/** Standard output. Undefined if the tool exits with `no`, its code for "nothing found". */
export async function outputUnless(
  probe: Probe,
  no: number,
  argv: readonly string[],
): Promise<string | undefined> {
  const answer = await probe.exec(...argv);
  if (answer.code === no) return undefined;
  if (answer.code !== 0) throw noAnswer(probe, argv, answer);
  return answer.stdout;
}

/** Like test(1), but rejects with `storage` if the path cannot be examined, as after EIO, ESTALE or EACCES. */
export async function testPath(probe: Probe, test: PathTest, path: string): Promise<boolean> {
  const { code, stderr } = await probe.exec(...testCommand(test, path));
  if (code !== 0 && code !== 1) throw unreadablePath(probe.label, path, code, stderr);
  return code === 0;
}

/** Standard output of a tool that reads `path`. Undefined if the tool fails and that path does not exist. */
export async function outputIfThere(
  probe: Probe,
  path: string,
  argv: readonly string[],
): Promise<string | undefined> {
  const answer = await probe.exec(...argv);
  if (answer.code === 0) return answer.stdout;
  if (await testPath(probe, '-e', path)) throw noAnswer(probe, argv, answer);
  return undefined;
}

/** False if the file does not exist. */
export const fileContains = async (probe: Probe, path: string, pattern: string): Promise<boolean> =>
  (await testPath(probe, '-e', path)) &&
  (await outputUnless(probe, 1, ['grep', '--quiet', pattern, path])) !== undefined;

/** Exit codes of `systemctl is-active`: one is active, none is, none exists. Source: systemctl(1). */
const stateCodes = [0, 3, 4];

/** The state of each unit, in order. */
export async function activeStates(probe: Probe, units: readonly string[]): Promise<string[]> {
  const argv = ['systemctl', 'is-active', ...units];
  const answer = await probe.exec(...argv);
  if (stateCodes.includes(answer.code)) return answer.stdout.trim().split('\n');
  // Without this folder, systemd does not run (sd_booted(3)).
  if (!(await testPath(probe, '-d', '/run/systemd/system'))) return units.map(() => 'inactive');
  throw noAnswer(probe, argv, answer);
}
