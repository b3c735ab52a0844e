import { MinimeError } from '../errors.ts';

interface Access {
  /** Command that runs Node on that machine. */
  node: string;
  /** Path of `vmcl.cjs` on that machine. */
  program: string;
  /** Folder of the repository. */
  folder: string;
  /** Key type and key, as in `authorized_keys`. */
  publicKey: string;
  isVault?: boolean | undefined;
}

/**
 * Returns a line for `authorized_keys` (sshd(8)) that restricts a key to running `vmcl backup serve` for one
 * folder. Throws `invalid-input` if a path would need quotes within quotes.
 */
export function authorizedLine({ node, program, folder, publicKey, isVault }: Access): string {
  const words = [node, program, 'backup', 'serve', ...(isVault === true ? ['--vault'] : []), folder].map(
    quoted,
  );
  return `restrict,command="${words.join(' ')}" ${publicKey} minime-backup`;
}

/** Quotes a word for that user's login shell, which runs the command. */
function quoted(word: string): string {
  if (/^[\w./-]+$/.test(word)) return word;
  if (!/[\p{Cc}'"\\]/u.test(word)) return `'${word}'`;
  throw new MinimeError({
    kind: 'invalid-input',
    message: `${word} cannot be used: it has quotes or backslashes in its name.`,
    remedy: 'Choose another folder.',
  });
}
