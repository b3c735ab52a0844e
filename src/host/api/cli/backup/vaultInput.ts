import { createReadStream } from 'node:fs';
import { z } from 'zod';
import { type WantedVault } from '../../../../contract/backups/vaultWork.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { limits } from '../../../../contract/limits.ts';
import { decodeTyped, readInput, readTypedJson } from '../typedJson.ts';
import { type HostContext, type JsonFlag } from './context.ts';

export interface BucketFlags extends JsonFlag {
  region?: string;
  certificate?: string;
  secrets?: string;
}

/** Not among the arguments, which every user can read. */
const secretsSchema = z
  .object({ sheetKey: z.string(), accessKey: z.string(), secretKey: z.string(), proxy: z.string() })
  .partial();
const secretsForm =
  'Give JSON with those that are needed: {"sheetKey": "AGE-SECRET-KEY-1…", "accessKey": "…", "secretKey": "…", "proxy": "http://…"}.';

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
  const typed = await (flags.secrets === undefined
    ? readInput(terminal.input, limits.vaultInput, secretsForm)
    : readGiven(flags.secrets));
  const secrets = readTypedJson(typed.toString().trim() === '' ? Buffer.from('{}') : typed, secretsSchema);
  if ('problem' in secrets) throw invalidOption(secrets.problem, secretsForm);
  const { sheetKey, ...access } = secrets.value;
  return { store: { address, region: flags.region, certificate, ...access }, sheetKey };
}
