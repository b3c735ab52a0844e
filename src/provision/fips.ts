import { MinimeError } from '../contract/errors.ts';
import type { Machine } from './prepareMachine.ts';

/** Holds 1 in FIPS mode, in which OpenSSH neither makes, uses nor accepts Ed25519 keys. Many kernels lack the file. */
export const fipsFlag = '/proc/sys/crypto/fips_enabled';

/** `hostKey`: in base64, which begins with its type. */
export const isEd25519 = (hostKey: string): boolean => hostKey.startsWith('AAAAC3NzaC1lZDI1NTE5');

/**
 * A host key of this machine that hosts in FIPS mode can check. It is as trustworthy as the key that the admin has
 * accepted, since it is read over that connection.
 */
export async function fipsHostKey(machine: Machine): Promise<{ type: string; key: string }> {
  for (const kind of ['ecdsa', 'rsa']) {
    const { code, stdout } = await machine.exec(['cat', `/etc/ssh/ssh_host_${kind}_key.pub`]);
    const [, type, key] =
      /^(ecdsa-sha2-nistp\d{3}|ssh-rsa) ([A-Za-z\d+/]{40,4000}={0,2})(?:\s|$)/.exec(stdout) ?? [];
    if (code === 0 && type !== undefined && key !== undefined) return { type, key };
  }
  throw new MinimeError({
    kind: 'unsupported',
    host: machine.label,
    message: `Hosts in FIPS mode cannot check the Ed25519 host key of ${machine.label}.`,
    cause: 'Neither ssh_host_ecdsa_key.pub nor ssh_host_rsa_key.pub can be read in /etc/ssh there.',
    remedy: 'Run "ssh-keygen -A" there as root, restart its sshd, and try again.',
  });
}
