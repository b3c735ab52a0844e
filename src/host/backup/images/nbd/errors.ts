import { MinimeError } from '../../../../contract/errors.ts';

/** NBD uses the error numbers of Linux. */
const noSpace = 28;

/** Errors of the connection to an export. `what`: what it is, for messages. */
export const errorsOf = (what: string) => ({
  lost: (why: string): MinimeError =>
    new MinimeError({ kind: 'unreachable', message: `The connection to QEMU for ${what} was lost: ${why}.` }),
  notOffered: (why: string): MinimeError =>
    new MinimeError({ kind: 'not-found', message: `QEMU does not offer ${what}: ${why}` }),
  refused: (code: number): Error => {
    // The same error as if this program had written the file itself.
    if (code === noSpace)
      return Object.assign(new Error('ENOSPC: no space left'), { code: 'ENOSPC', path: what });
    const reason = code === 5 ? 'input/output error' : `error ${code}`;
    const message = `QEMU could not read or write ${what}: ${reason}.`;
    // QEMU has other numbers only for some errors of storage.
    return Object.assign(new MinimeError({ kind: 'storage', message }), { code: 'EIO', path: what });
  },
});
export type Errors = ReturnType<typeof errorsOf>;

/** Far more than any request asks for. */
const maximumReply = 64 * 1024 * 1024;

/** Returns `length`, unless no honest server would announce that much. */
export function bounded(length: number, errors: Errors): number {
  if (length > maximumReply) throw errors.lost('it announces more than it was asked for');
  return length;
}
