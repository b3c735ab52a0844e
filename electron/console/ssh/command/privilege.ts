import type { Connection } from '../../../../src/contract/console-api/inventory.ts';
import { MinimeError } from '../../../../src/contract/errors.ts';
import type { Prompter } from '../auth/prompter.ts';
import { MAX_ASKS, type Secrets, secretName } from '../auth/secrets.ts';
import type { SshTarget } from '../target.ts';
import { type ExecuteContext, execute, type Rights } from './execute.ts';
import { SudoMayWantPassword, sudoPasswordMissing, WrongSudoPassword } from './sudo.ts';

export type Privilege = NonNullable<Connection['privilege']>;

export interface RootRights {
  privilege: Privilege;
  rights: Rights;
  /** Why there is no root access. Only if `privilege` is `none`. */
  refusal?: MinimeError;
}

/**
 * Finds out how to get root access: logged in as root, sudo without a password, or sudo with one. Tries the
 * login password before asking the admin. Having no access is a normal result, even if the admin does not
 * know the password. Only a lost connection rejects.
 */
export async function findRootRights(
  context: Omit<ExecuteContext, 'rights'>,
  target: SshTarget,
  secrets: Secrets,
  prompter: Prompter,
  signal: AbortSignal,
): Promise<RootRights> {
  const plain = { ...context, rights: { elevation: 'none' } } as const;
  const id = await execute(plain, ['id', '-u'], { signal });
  // Not every ESXi has `id`.
  const isRoot = id.code === 127 ? target.user === 'root' : id.stdout.toString().trim() === '0';
  if (isRoot) return { privilege: 'root', rights: plain.rights };
  try {
    const rights: Rights = { elevation: 'sudo' };
    await execute({ ...context, rights }, ['true'], { signal });
    return { privilege: 'sudo', rights };
  } catch (error) {
    // Most versions of sudo answer the same to accounts that need a password and to those that may not use
    // sudo at all.
    if (!(error instanceof SudoMayWantPassword)) return none(error);
  }
  try {
    return await withPassword(context, target, secrets, prompter, signal);
  } catch (error) {
    const declined = error instanceof MinimeError && error.kind === 'cancelled' && !signal.aborted;
    return none(declined ? sudoPasswordMissing(context.host) : error);
  }
}

/** For a machine on which Minime uses only the rights of the account. */
export const withoutRoot = (host: string): RootRights => ({
  privilege: 'none',
  rights: { elevation: 'none' },
  refusal: new MinimeError({
    kind: 'not-permitted',
    host,
    message: `Minime does nothing as root on ${host}.`,
  }),
});

function none(error: unknown): RootRights {
  if (!(error instanceof MinimeError) || (error.kind !== 'not-permitted' && error.kind !== 'auth-failed'))
    throw error;
  return { privilege: 'none', rights: { elevation: 'none' }, refusal: error };
}

async function withPassword(
  context: Omit<ExecuteContext, 'rights'>,
  target: SshTarget,
  secrets: Secrets,
  prompter: Prompter,
  signal: AbortSignal,
): Promise<RootRights> {
  const name = secretName.sudo(target.user, target.hostname, target.port);
  for (const guess of [name, secretName.password(target.user, target.hostname, target.port)]) {
    const secret = await secrets.known(guess);
    if (secret === null) continue;
    const rights = await tryPassword(context, secret, signal);
    if (rights !== null) {
      secrets.hold(name, secret);
      return { privilege: 'sudo-password', rights };
    }
    if (guess === name) await secrets.reject(name);
  }
  let problem: string | undefined;
  for (let asked = 0; asked < MAX_ASKS; asked++) {
    const secret = await secrets.ask(
      name,
      prompter,
      {
        kind: 'secret',
        host: target.label,
        purpose: 'sudo',
        user: target.user,
        questions: [{ text: `[sudo] password for ${target.user}:`, echo: false }],
        canRemember: true,
        ...(problem === undefined ? {} : { problem }),
      },
      signal,
    );
    const rights = await tryPassword(context, secret, signal);
    if (rights !== null) {
      await secrets.confirm(name);
      return { privilege: 'sudo-password', rights };
    }
    await secrets.reject(name);
    problem = 'sudo did not accept this password.';
  }
  throw new WrongSudoPassword(target.label);
}

/** Null if the password is wrong. Rejects if sudo refuses for another reason. */
async function tryPassword(
  context: Omit<ExecuteContext, 'rights'>,
  password: string,
  signal: AbortSignal,
): Promise<Rights | null> {
  const rights: Rights = { elevation: 'sudo-password', password };
  try {
    await execute({ ...context, rights }, ['true'], { signal });
    return rights;
  } catch (error) {
    if (error instanceof WrongSudoPassword) return null;
    throw error;
  }
}
