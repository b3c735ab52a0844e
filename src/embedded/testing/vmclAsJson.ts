import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { runVmcl } from '../../host/api/cli/run.ts';
import type { ThreeHosts } from './threeHosts.ts';

/** Runs `vmcl … --json` as anna. Returns the exit code beside the fields of the output. */
export async function vmcl(
  site: ThreeHosts,
  on: string,
  words: string,
  input: unknown = '',
): Promise<object> {
  const output = new PassThrough();
  const terminal = { input: Readable.from([JSON.stringify(input)]), output, error: new PassThrough() };
  const changeLog = { login: async () => ({ account: 'anna' }), write: async () => undefined };
  const argv = [...words.split(' '), '--json'];
  let code = -1;
  const run = runVmcl({ ...site.host(on), changeLog }, argv, terminal, (exit) => void (code = exit));
  await site.outcome(run, 600_000);
  output.end();
  return { code, ...JSON.parse(await text(output)) };
}
