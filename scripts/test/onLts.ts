/* Runs `npm test` on the newest Node with long-term support. */
import { delimiter, dirname } from 'node:path';
import { sync } from 'cross-spawn';
import { ltsNode } from '../../test/e2e/newcomer/ltsNode.ts';

const PATH = [dirname(ltsNode()), process.env.PATH].join(delimiter);
const { status, error } = sync('npm', ['test', '--silent'], {
  stdio: 'inherit',
  env: { ...process.env, PATH },
});
if (error) throw error;
process.exitCode = status ?? 1;
