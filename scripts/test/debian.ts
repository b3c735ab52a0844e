import { readFileSync } from 'node:fs';
import { untilUnlocked } from '../../test/support/apt.ts';
import { type FinishedProcess, runProcess } from './process.ts';

export function isDebian(): boolean {
  try {
    return /^ID(_LIKE)?=.*debian/m.test(readFileSync('/etc/os-release', 'utf8'));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false;
    throw error;
  }
}

/** Returns those of these packages that are not installed. */
export async function notInstalled(packages: readonly string[]): Promise<string[]> {
  const { output } = await runProcess(['dpkg-query', '-W', '-f', '${Package} ${Status}\n', ...packages]);
  const lines = output.split('\n');
  return packages.filter((name) => !lines.includes(`${name} install ok installed`));
}

const env = { DEBIAN_FRONTEND: 'noninteractive', LC_ALL: 'C.UTF-8' };
const aptGet = (...args: string[]): Promise<Pick<FinishedProcess, 'code' | 'output'>> =>
  untilUnlocked(
    () => runProcess(['apt-get', '-q', ...args], env),
    () => console.log('    waiting for another apt to end'),
  );
let updated: ReturnType<typeof aptGet> | undefined;

/** Needs root. Throws with apt's output if it fails. */
export async function install(packages: readonly string[]): Promise<void> {
  if (packages.length === 0) return;
  console.log(`    installing ${packages.join(' ')}`);
  updated ??= aptGet('update');
  const update = await updated;
  const result = await aptGet('install', '-y', '--no-install-recommends', ...packages);
  if (result.code === 0) return;
  throw new Error(`apt-get install failed:\n${update.output.slice(-1000)}\n${result.output.slice(-2000)}`);
}
