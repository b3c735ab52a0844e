import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

const fetched = join(homedir(), '.cache/minime/windows-node');
const given = process.env.MINIME_WINDOWS_NODE;
const path = given ?? join(fetched, 'node.exe');

/** The command would refuse the Node that is fetched here, so tests start the program behind it. */
export const consoleProgram = 'package\\out\\cli\\minime.js';

/** What is missing to run a Windows Node, in words that follow "needs". */
export function lackOfWindows(): string | undefined {
  if (process.arch !== 'x64') return 'an x86-64 machine';
  if (existsSync(path) || (given === undefined && spawnSync('micromamba', ['--version']).status === 0))
    return undefined;
  return 'Node 22 for Windows (set MINIME_WINDOWS_NODE to a node.exe from nodejs.org, or install micromamba, which fetches one)';
}

export function windowsNode(): string {
  const lack = lackOfWindows();
  if (lack !== undefined) throw new Error(`This test needs ${lack}.`);
  if (!existsSync(path))
    execFileSync('micromamba', [
      'create',
      '-y',
      '-p',
      fetched,
      '--platform',
      'win-64',
      '-c',
      'conda-forge',
      'nodejs=22',
    ]);
  return path;
}
