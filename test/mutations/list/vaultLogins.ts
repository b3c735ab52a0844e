import type { Mutation } from '../mutation.ts';

const verdict = 'src/host/backup/targets/vault/otherLogins.ts';
const attempts = 'src/host/backup/targets/remote/ordinaryLogins.ts';
const byVerdict = (name: string) => ({ file: 'src/host/backup/targets/vault/otherLogins.test.ts', name });
const withSshd = (name: string) => ({
  file: 'test/sshd/vaultLogins.sshd.test.ts',
  name: `a vault on a machine with a real sshd > ${name}`,
});
const journey = withSshd(
  'is locked only once the login of root is deleted, is checked again, and is never the host',
);

/** These changes call a vault over SSH locked although a host can go around its lock. */
export const vaultLogins: Mutation[] = [
  {
    name: 'vault-login-of-any-host',
    promise: 'A vault over SSH is not locked if any host can log in there.',
    file: verdict,
    from: 'if (logins.length > 0) {',
    to: 'if (false) {',
    caughtBy: byVerdict('a vault over SSH is not locked if another host can log in there'),
  },
  {
    name: 'vault-login-untried',
    promise: 'A host that could not try does not count as refused.',
    file: verdict,
    from: 'if (silent.length > 0) return',
    to: 'if (false) return',
    caughtBy: byVerdict('a host that could not try neither locks a vault nor unlocks it'),
  },
  {
    name: 'vault-on-own-site',
    promise: 'A new vault is no host and no VM of the site.',
    file: verdict,
    from: 'verdict?.isOfSite === true && isNew',
    to: 'false',
    caughtBy: byVerdict(
      'a new vault is no host and no VM of the site, and an existing one there still opens',
    ),
  },
  {
    name: 'vault-login-as-root',
    promise: 'The login is tried as root too.',
    file: attempts,
    from: "new Set([place.user, 'root'])",
    to: '[place.user]',
    caughtBy: withSshd('finds the one key among many that lets root in, as either account'),
  },
  {
    name: 'vault-login-only-refusal',
    promise: 'Only the refusal of the machine counts as one.',
    file: attempts,
    from: "? 'refused' : 'untried'",
    to: "? 'refused' : 'refused'",
    caughtBy: withSshd('takes neither a machine that is off nor another host key for a refusal'),
  },
  {
    name: 'vault-own-host-key',
    promise: 'A host knows itself by its host key.',
    file: attempts,
    from: "?.split(' ')[1] === hostKey",
    to: ' === hostKey',
    caughtBy: journey,
  },
  {
    name: 'vault-logins-each-week',
    promise: 'The weekly probe tries the logins again.',
    file: 'src/host/backup/worker/vaultWork.ts',
    from: 'checks && probes ? await loginsAgain',
    to: 'false ? await loginsAgain',
    caughtBy: journey,
  },
];
