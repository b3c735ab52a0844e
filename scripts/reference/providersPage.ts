import { type Provider, providers } from '../../src/vault/setup/providers.ts';
import { page, table } from './markdown.ts';

const policies: Record<Provider['policy'], string> = {
  capped: 'as shown',
  uncapped: 'without its cap',
  none: 'does not apply',
};

export const providersPage = (): string =>
  page(
    'Stores for a vault',
    'No cloud provider was tried. The facts are from manuals and source code, and may have changed; the tests use mocks of them. When you [set up a vault](../guide/vault.md#setting-it-up), Minime tries the lock, a small copy and its restore in your store.',
    '*Policy* is the one that the dialog and `vmcl backup vault policy` show. *Cap* says whether it forbids locks beyond your retention. Without a cap, an intruder can lock junk for years, so set a quota or a spending limit.',
    table(
      ['store', 'tried', 'object lock', 'access key', 'policy', 'cap', 'billed'],
      Object.values(providers).map(({ name, isTried, locks, key, policy, cap, billed }) => [
        name,
        isTried ? 'yes' : 'no',
        locks,
        key,
        policies[policy],
        cap,
        billed,
      ]),
    ),
  );
