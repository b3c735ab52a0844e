import { z } from 'zod';
import type { MinimeError } from '../../../../contract/errors.ts';
import { failure, garbled, tooSlow } from '../wire/failures.ts';
import { unless } from './files.ts';
import type { Remote } from './remote.ts';

/** All that Minime ever asks of `vmrun`. Nothing here deletes a VM, or reverts it. */
type Verb = 'list' | 'checkToolsState' | 'readVariable' | 'start' | 'stop' | 'snapshot' | 'deleteSnapshot';

/** `code` is null while it still runs. It goes on without the caller. */
const ranSchema = z.object({ code: z.number().nullable(), said: z.string() });
export type Ran = z.infer<typeof ranSchema>;

const answerS = 30;

async function run(remote: Remote, argv: readonly string[], waitS: number): Promise<Ran> {
  const options = { what: `run ${argv[0]}`, timeoutMs: (waitS + answerS) * 1000 };
  const ran = await remote.value(ranSchema, 'run', [argv, waitS], options).catch(unless('not-found'));
  if (ran !== undefined) return ran;
  throw failure(
    'unsupported',
    `${remote.name} has no ${argv[0]} in the PATH of that account.`,
    'Install VMware Workstation Pro there.',
  );
}

export const vmrun = (remote: Remote, waitS: number, verb: Verb, ...given: string[]): Promise<Ran> =>
  run(remote, ['vmrun', '-T', 'ws', verb, ...given], waitS);

export const hasFailed = ({ code, said }: Ran): boolean => (code ?? 0) !== 0 || /^Error: /m.test(said);

export const refusal = ({ name }: Remote, what: string, { said }: Ran): MinimeError =>
  failure(
    'tool-failed',
    `${name} cannot ${what}.`,
    "Look into vmware.log beside the VM. After an update of the kernel, build Workstation's modules again.",
    said,
  );

async function ask(remote: Remote, what: string, running: Promise<Ran>): Promise<string> {
  const ran = await running;
  if (ran.code === null) throw tooSlow(`Workstation on ${remote.name}`, answerS * 1000);
  if (hasFailed(ran)) throw refusal(remote, what, ran);
  return ran.said;
}

/** The `.vmx` files of the VMs that run. */
export async function runningVms(remote: Remote): Promise<string[]> {
  const said = await ask(remote, 'list its VMs', vmrun(remote, answerS, 'list'));
  const [, count, rest = ''] = /^Total running VMs: (\d+)$(.*)/ms.exec(said) ?? [];
  const paths = rest.split('\n').filter((line) => /^\/.*\.vmx$/i.test(line));
  // A VM that is missing here would count as shut down.
  if (paths.length !== Number(count)) throw garbled(`vmrun on ${remote.name}`, said);
  return paths;
}

/** The first version of Workstation, as major and minor, that runs each version of the hardware. */
const hardwareSince = [
  [25, 0, 22],
  [17, 5, 21],
  [17, 0, 20],
  [16, 2, 19],
  [16, 0, 18],
  [15, 0, 16],
] as const;

export interface Release {
  version: string;
  build: string;
  hardwareVersion: number;
}

export async function releaseOf(remote: Remote): Promise<Release> {
  const said = await ask(remote, 'tell its version', run(remote, ['vmware', '-v'], answerS));
  const [, version, build = ''] =
    /^VMware Workstation (\d[\w.]{0,30})(?: (?:build-)?(\d{1,20}))?/m.exec(said) ?? [];
  if (version === undefined) throw garbled(`Workstation on ${remote.name}`, said);
  const [major = 0, minor = 0] = version.split('.').map((part) => Number.parseInt(part, 10));
  const known = hardwareSince.find(
    ([first, second]) => major > first || (major === first && minor >= second),
  );
  return { version, build: build || version, hardwareVersion: known?.[2] ?? 14 };
}
