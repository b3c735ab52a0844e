import { execFileSync, spawnSync } from 'node:child_process';
import { homedir } from 'node:os';
import { join } from 'node:path';

/** The newest release of Node with long-term support. There is a new one each October. */
export const newestLts = 26;

/** Root does not keep it at home, where the newcomer cannot read it. */
const cache = process.getuid?.() === 0 ? '/var/cache' : join(homedir(), '.cache');
const fetched = join(cache, `minime-test/node-${newestLts}`);
const given = process.env.MINIME_LTS_NODE;
const path = given ?? join(fetched, 'bin/node');

const isThere = (): boolean =>
  Number.parseInt(String(spawnSync(path, ['-p', 'process.versions.node']).stdout), 10) >= newestLts;

/** What is missing to run that Node, in words that follow "needs". */
export function lackOfLts(): string | undefined {
  if (isThere() || (given === undefined && spawnSync('micromamba', ['--version']).status === 0))
    return undefined;
  return `Node ${newestLts} (unpack one from nodejs.org in /opt and set MINIME_LTS_NODE to its bin/node, or install micromamba, which fetches one)`;
}

export function ltsNode(): string {
  const lack = lackOfLts();
  if (lack !== undefined) throw new Error(`This test needs ${lack}.`);
  if (!isThere())
    execFileSync('micromamba', ['create', '-y', '-p', fetched, '-c', 'conda-forge', `nodejs=${newestLts}`]);
  return path;
}
