import { createReadStream } from 'node:fs';
import { regionIn, typedBucketAddress } from '../../../../contract/backups/bucketAddress.ts';
import { type WantedVault } from '../../../../contract/backups/vaultWork.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { limits } from '../../../../contract/limits.ts';
import { decodeTyped, readInput } from '../typedJson.ts';
import { type HostContext, type JsonFlag } from './context.ts';
import { type Secrets, secretsIn } from './keyFiles.ts';

export interface BucketFlags extends JsonFlag {
  region?: string;
  certificate?: string;
  secrets?: string | string[];
}

/** They are not among the arguments, which every user can read. */
const secretsForm =
  'Give JSON with those that are needed: {"sheetKey": "AGE-SECRET-KEY-1…", "accessKey": "…", "secretKey": "…", "proxy": "http://…"}. The recovery sheet and the key file of a provider work too.';

export const invalidOption = (message: string, remedy?: string): MinimeError =>
  new MinimeError({ kind: 'invalid-input', message, remedy });

const readGiven = (path: string): Promise<Buffer> =>
  readInput(createReadStream(path), limits.vaultInput, 'Name another file.').catch((error: unknown) => {
    throw error instanceof MinimeError
      ? error
      : invalidOption(
          `${path} cannot be read (${(error as NodeJS.ErrnoException).code}).`,
          'Check its name and its rights.',
        );
  });

export const readGivenText = async (path: string): Promise<string> => decodeTyped(await readGiven(path));

export async function readAccess(
  { terminal }: Pick<HostContext, 'terminal'>,
  address: string,
  flags: BucketFlags,
): Promise<{ store: WantedVault['store']; sheetKey: string | undefined }> {
  const certificate = flags.certificate && (await readGivenText(flags.certificate));
  if (flags.secrets === undefined && 'isTTY' in terminal.input)
    terminal.error.write(`${secretsForm} End with Ctrl-D.\n`);
  const files = [flags.secrets ?? []].flat();
  const secrets: Secrets = {};
  for (const file of files.length === 0 ? [undefined] : files) {
    const read = secretsIn(
      await (file === undefined
        ? readInput(terminal.input, limits.vaultInput, secretsForm)
        : readGiven(file)),
    );
    if ('problem' in read)
      throw invalidOption(files.length > 1 ? `${file}: ${read.problem}` : read.problem, secretsForm);
    Object.assign(secrets, read.value);
  }
  const { sheetKey, region, ...access } = secrets;
  // The region in a profile is only its default, and the name of a provider's server knows better.
  const told = region && (regionIn(typedBucketAddress(address)) ?? region);
  return { store: { address, region: flags.region ?? told, certificate, ...access }, sheetKey };
}
