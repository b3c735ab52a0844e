import { machineOf } from '../../../../contract/backups/repositoryPlace.ts';
import { type VaultStore } from '../../../../contract/backups/vault.ts';
import { type LoginReport, loginsMs } from '../../../../contract/backups/vaultLogins.ts';
import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { isActive } from '../../../../contract/vm/vm.ts';
import { clusterHosts, type Host, nodeNameOf } from '../../../host.ts';

/*
 * The lock of a vault over SSH is kept by the program that the hosts' own key starts there. Any other way from a host into
 * that machine goes around it.
 */

/** What this host finds out about the machine at `address`. */
export async function tryLogins(host: Host, address: string): Promise<LoginReport> {
  if (host.logins === undefined) return { logins: [], untried: 'It has no ssh.' };
  const { card, ...report } = await (await host.logins()).tryAt(machineOf(address));
  // A host without libvirt runs no VM.
  const vms = card === undefined ? [] : await host.hypervisor.vms().catch(() => []);
  for (const { uuid, name } of vms.filter(({ state }) => isActive(state))) {
    const { xml = '' } = (await host.hypervisor.content(uuid).catch(() => undefined)) ?? {};
    const cards = [...xml.matchAll(/<mac address=['"]([^'"]+)/g)].map(([, found]) => found?.toLowerCase());
    if (cards.includes(card)) return { ...report, vm: name };
  }
  return report;
}

/** All texts lack their last full stop, so that they fit behind "since". */
export interface LoginVerdict {
  /** Why the vault is not locked, and what to do. */
  flaw?: string | undefined;
  /** True if the machine is a host or a VM of the site. */
  isOfSite: boolean;
  /** Which hosts could not try, and why. */
  untried?: string | undefined;
  /** What was tried in vain. */
  refused?: string | undefined;
}

/** Asks every host of the site. Undefined for other kinds of stores. */
export async function loginsFromSite(host: Host, store: VaultStore): Promise<LoginVerdict | undefined> {
  if (store.kind !== 'machine') return undefined;
  const { address } = store;
  const self = await nodeNameOf(host);
  const ask = (name: string): Promise<LoginReport> =>
    name === self
      ? tryLogins(host, address)
      : host.peers.call(name, 'vault.logins', { address }, { timeoutMs: loginsMs });
  const reports = ((await clusterHosts(host))?.hosts ?? [self]).map(async (name) => ({
    name,
    ...(await ask(name).catch((error: unknown): LoginReport => {
      const { kind, message } = toErrorInfo(error);
      return { logins: [], untried: kind === 'unsupported' ? 'Its host program is too old.' : message };
    })),
  }));
  return judgeLogins(address, await Promise.all(reports));
}

const shownLogins = 4;

function judgeLogins(address: string, reports: readonly (LoginReport & { name: string })[]): LoginVerdict {
  const { machine, user: account } = machineOf(address);
  const elsewhere = 'Put the vault on a machine outside this site';
  for (const { name, isSelf, vm } of reports) {
    if (isSelf === true)
      return {
        isOfSite: true,
        flaw: `${machine} is the host ${name}, or has its SSH host key. Root there can delete the copies. ${elsewhere}`,
      };
    if (vm !== undefined)
      return {
        isOfSite: true,
        flaw: `${machine} is the VM ${vm} on ${name}. Root on that host can delete its disks. ${elsewhere}`,
      };
  }
  const logins = reports.flatMap(({ name, logins: found }) => found.map((login) => ({ name, ...login })));
  if (logins.length > 0) {
    const ways = logins.slice(0, shownLogins).map(({ name, user, key, line }) => {
      const remedy =
        key === undefined
          ? 'Let sshd there ask for a key or a password'
          : `There, delete the line ${line === undefined ? `of the key ${key}` : `with "${line}" (${key})`} from ~${user}/.ssh/authorized_keys`;
      const ofAgent =
        key === undefined || key.startsWith('/')
          ? ''
          : ', or, if that is your own forwarded key, unset SSH_AUTH_SOCK';
      return `root on ${name} can log in to ${machine} as ${user} without a password. ${remedy}${ofAgent}`;
    });
    const more = logins.length > shownLogins ? `. ${logins.length - shownLogins} more logins work` : '';
    return {
      isOfSite: false,
      flaw: `${ways.join('. Also, ')}${more}. Keep the lines with "minime-backup". Then check again, with the same command or button`,
    };
  }
  const silent = reports.flatMap(({ name, untried }) =>
    untried === undefined
      ? []
      : `${name} could not try whether it can log in to ${machine}: ${untried.replace(/\.$/, '')}`,
  );
  if (silent.length > 0) return { isOfSite: false, untried: silent.join('. ') };
  const accounts = [...new Set([account, 'root'])].join(' and as ');
  return {
    isOfSite: false,
    refused: `Root on ${reports.map(({ name }) => name).join(', ')} has tried to log in there as ${accounts} without a password, and was refused`,
  };
}

/**
 * Why a vault that is being set up is not locked. A host that could not try neither locks a vault nor takes its lock away.
 * `isNew`: it holds nothing yet that the hosts may need. `wasLocked`: at this address.
 */
export function flawAtSetUp(
  verdict: LoginVerdict | undefined,
  { isNew, wasLocked }: { isNew: boolean; wasLocked: boolean },
): string | undefined {
  if (verdict?.isOfSite === true && isNew)
    throw new MinimeError({
      kind: 'invalid-input',
      message: 'A vault cannot be on a host or a VM of this site.',
      cause: `${verdict.flaw}.`,
      remedy: 'Choose another machine. "vmcl backup remove-machine" takes the key of the hosts off this one.',
    });
  if (verdict?.untried !== undefined && !wasLocked)
    throw new MinimeError({
      kind: 'unreachable',
      message: 'It is not known whether this vault is locked against all hosts.',
      cause: `${verdict.untried}.`,
      remedy: 'Try again when every host is online, runs this version, and reaches that machine.',
    });
  return verdict?.flaw;
}

/** Returns what the check must report of a vault that is set up as locked. */
export const loginProblem = (verdict: LoginVerdict | undefined): string[] =>
  verdict?.flaw === undefined ? [] : [`It is not locked, since ${verdict.flaw}.`];
