import { X509Certificate } from 'node:crypto';
import type { Account } from '../../ssh/credentials.ts';
import { commandOf, quoted, type Shell } from '../../ssh/shell.ts';
import { garbled } from '../../wire/failures.ts';
import { fingerprintOf } from '../../wire/pinnedTls.ts';
import { must, readFile } from './files.ts';
import { cannot } from './output.ts';
import { saveCommand } from './settingsSaver.ts';
import { outcomeOf, vimCmd } from './tools.ts';

const certificateFile = '/etc/vmware/ssl/rui.crt';
const keysFile = '/etc/ssh/keys-root/authorized_keys';
const everywhere = 'vim.Folder:ha-folder-root';
const privileges = [
  'VirtualMachine.Provisioning.DiskRandomRead',
  // VMware does not say which of these two a ticket for NFC needs.
  'VirtualMachine.Provisioning.DiskRandomAccess',
  'VirtualMachine.Provisioning.GetVmFiles',
  'VirtualMachine.Config.ChangeTracking',
];
const timeoutMs = 180_000;
/** A host that cannot save can still be backed up, or left. The probe reports it. */
const saveSettings = `${saveCommand} >/dev/null 2>&1 || :`;

const accounts = (verb: string, user: string): string =>
  commandOf('esxcli', 'system', 'account', verb, '-i', user);

export async function certificateOf(shell: Shell): Promise<string> {
  const file = await readFile(shell, certificateFile, 2 ** 20);
  try {
    return fingerprintOf(new X509Certificate(file).raw);
  } catch {
    throw garbled(shell.name, `${certificateFile} is not a certificate.`);
  }
}

/** Returns what the host has said about the role, which only a login can judge: that it exists already is no failure. */
export async function renewAccount(shell: Shell, { user, role, password }: Account): Promise<string> {
  const withPassword = (verb: string): string => `${accounts(verb, user)} -p "$secret" -c "$secret"`;
  // A host that remembers passwords refuses the same one again, but not for a new account.
  const script = `read -r secret
    ${withPassword('add')} || ${withPassword('set')} || { ${accounts('remove', user)} && ${withPassword('add')}; } || exit
    ${commandOf('pam_tally2', '--user', user, '--reset')} >/dev/null 2>&1
    ${vimCmd('vimsvc/auth/role_add', role, ...privileges)}
    ${vimCmd('vimsvc/auth/entity_permission_add', everywhere, user, 'false', role, 'true')}
    ${saveSettings}`;
  const outcome = await outcomeOf(shell, script, { input: `${password}\n`, timeoutMs });
  const said = outcome.said.replaceAll(password, '***');
  if (outcome.code !== 0) throw cannot(shell.name, `create the account ${user}`, said, 'tool-failed');
  return said;
}

/** Keeps the key while the account is there, so that it can be repeated. */
export async function removeAccount(shell: Shell, { user, role }: Account, publicKey: string): Promise<void> {
  const { said } = await outcomeOf(
    shell,
    `${vimCmd('vimsvc/auth/entity_permission_remove', everywhere, user, 'false')}
    ${accounts('remove', user)}
    ${vimCmd('vimsvc/auth/role_remove', role)}`,
    { timeoutMs },
  );
  const left = await must(shell, 'list its accounts', 'esxcli system account list');
  if (
    left
      .toString()
      .split('\n')
      .some((line) => line.split(' ')[0] === user)
  )
    throw cannot(shell.name, `remove the account ${user}`, said, 'tool-failed');
  // ESXi saves only the file that it made itself, so this one is not replaced.
  const script = `others=$(grep -v -F ${quoted(publicKey.split(' ')[1] ?? publicKey)} ${keysFile})
    [ $? -le 1 ] || exit
    if [ -n "$others" ]; then printf '%s\\n' "$others"; fi >${keysFile} || exit
    ${saveSettings}`;
  await must(shell, "remove Minime's key", script, { timeoutMs });
}
