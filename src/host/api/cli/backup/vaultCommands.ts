import { type Command, Option } from 'commander';
import { type VaultRetention, vaultNameOf } from '../../../../contract/backups/vault.ts';
import { bucketPolicy } from '../../../../vault/setup/bucketPolicy.ts';
import { providerAt, providerFacts } from '../../../../vault/setup/providers.ts';
import {
  answer,
  type BackupContext,
  type HostContext,
  type JsonFlag,
  jsonOption,
  toNumber,
} from './context.ts';
import { type AddFlags } from './vaultAdd.ts';
import { type WatchFlags } from './vaultWatch.ts';

type PolicyFlags = VaultRetention & { for: 'copying' | 'reading' | 'watching'; cap: boolean };

/** Backups do not load the ciphers. */
const actions = () => import('./vaultActions.ts');

const withBucket = (command: Command): Command =>
  command
    .option('--region <name>', 'the region of the bucket; at first that in the address, or us-east-1')
    .option('--certificate <file>', 'trust this certificate of the server, or of its CA')
    .option(
      '--secrets <file>',
      'read the JSON, the recovery sheet or the key file of a provider from this file; may be repeated',
      (file: string, others: string[] | undefined) => [...(others ?? []), file],
    );

/** The advice goes to standard error, since the output may go straight to the provider. */
function printPolicy(context: HostContext, address: string, flags: PolicyFlags): void {
  const provider = providerAt(address);
  if (provider !== undefined) {
    const { key, cap, source } = providerFacts(provider, flags.cap);
    const unfit = provider.policy === 'none' && `This policy does not fit ${provider.name}.`;
    const advice = [unfit, key, flags.for === 'copying' && cap, source];
    context.terminal.error.write(`${advice.filter(Boolean).join(' ')}\n`);
  }
  const policy = bucketPolicy(address, flags.for === 'copying' ? flags : flags.for, flags.cap);
  answer(context, {}, undefined, policy.split('\n'));
}

/** `vmcl backup vault …` */
export function addVaultCommands(backup: Command, context: BackupContext & HostContext): void {
  const vault = backup.command('vault').description('encrypted, locked copies away from the hosts');
  vault
    .command('sheet <address>')
    .description('print a recovery sheet with a new key; nothing is stored')
    .action(async (address: string) => (await actions()).printSheet(context, address));
  withBucket(vault.command('add <name> [address]'))
    .description(
      'set up, open after a loss, or change a vault at https://SERVER/BUCKET, ssh://USER@MACHINE/FOLDER, usb://UUID,UUID or a folder; standard input has JSON with sheetKey, accessKey, secretKey and proxy; what is not given stays',
    )
    .option('--days <count>', 'lock each point for so many days; at first 30', toNumber)
    .option('--months <count>', 'lock the first point of each month for so many months; at first 0', toNumber)
    .option(
      '--upload <Mbit>',
      'all hosts together send at most so much per second; at first 0: no limit',
      toNumber,
    )
    .option('--from <place>', 'estimate what it costs to copy this repository')
    .option('--intruder <date>', 'since when someone may have been on a host, such as 2026-12-17, or "none"')
    .option('--proofs <file>', 'trust the points whose fingerprints are in this text, and those before them')
    .option('--read-only', 'only to restore and check; writes nothing to the vault')
    .option('--yes', 'save it; without this the store is only prepared and probed')
    .option(...jsonOption)
    .action(async (name: string, address: string | undefined, flags: AddFlags) =>
      (await import('./vaultAdd.ts')).addVault(context, vaultNameOf(name), address, flags),
    );
  vault
    .command('policy <address>')
    .description('print the least permissions of an access key for a bucket, as a policy for its user')
    .addOption(
      new Option('--for <use>', 'what the key is for')
        .choices(['copying', 'reading', 'watching'])
        .default('copying'),
    )
    .option('--days <count>', 'as for "add"', toNumber, 30)
    .option('--months <count>', 'as for "add"', toNumber, 0)
    .option('--no-cap', 'leave out the rule that forbids longer locks, for a store that misreads it')
    .action((address: string, flags: PolicyFlags) => printPolicy(context, address, flags));
  vault
    .command('list')
    .description('the vaults of this site')
    .option(...jsonOption)
    .action(async (flags: JsonFlag) => (await actions()).listVaults(context, flags));
  vault
    .command('check <name>')
    .description('probe the lock again, and look for objects that are missing or were touched')
    .option(...jsonOption)
    .action(async (name: string, flags: JsonFlag) =>
      (await actions()).check(context, vaultNameOf(name), flags),
    );
  withBucket(vault.command('watch <address>'))
    .description(
      'check a bucket or folder from any machine as a Nagios plugin, with the exit codes of "vmcl check"; for a bucket, standard input has JSON with accessKey, secretKey and proxy',
    )
    .option('--hours <count>', 'the age that the latest copy of a VM may reach', toNumber, 54)
    .option('--days <count>', 'for how long it must still be locked; 0: not at all', toNumber, 7)
    .option('--timeout <seconds>', 'after this time, the answer is UNKNOWN', toNumber, 55)
    .option('--expected <uuid...>', 'VMs that must be there')
    .option('--retired <uuid...>', 'VMs that are not copied any more')
    .option(...jsonOption)
    .action(async (address: string, flags: WatchFlags) =>
      (await import('./vaultWatch.ts')).watch(context, address, flags),
    );
  vault
    .command('remove <name>')
    .description('forget a vault and its keys; its objects stay')
    .option('--yes', 'do it; only its recovery sheet opens it then')
    .action(async (name: string, flags: { yes?: boolean }) =>
      (await actions()).removeVault(context, vaultNameOf(name), flags),
    );
  vault
    .command('init <folder>', { hidden: true })
    .description('make the folder for "vmcl backup serve --vault"; run when its machine is set up')
    .action(async (folder: string) => (await actions()).initVault(context, folder));
}
