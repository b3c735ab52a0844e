import { existsSync, readFileSync } from 'node:fs';
import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { fipsFlag, isEd25519 } from '../../../../provision/fips.ts';

/** Not Node's own `getFips`: a Node that brings its own OpenSSL knows nothing of what `ssh` refuses. */
export const isFipsMode = (): boolean =>
  existsSync(fipsFlag) && readFileSync(fipsFlag, 'utf8').trim() === '1';

/** In FIPS mode, `ssh` asks a machine for another type of host key, and then reports that the key has changed. */
export function explainedByFips(
  error: unknown,
  { name, hostKey = '', remedy }: { name: string; hostKey: string | undefined; remedy: string },
  isFips = isFipsMode(),
): unknown {
  const { kind, cause = '' } = toErrorInfo(error);
  const isAboutKey = kind === 'host-key-changed' || /host key type|FIPS/.test(cause);
  if (!isFips || !isAboutKey || !isEd25519(hostKey)) return error;
  return new MinimeError({
    kind: 'unsupported',
    message: `This host cannot check the host key of ${name}.`,
    cause: 'That machine is known by an Ed25519 key, and this host is in FIPS mode.',
    remedy,
  });
}
