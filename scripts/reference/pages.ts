import { join } from 'node:path';
import { commandPage } from './commandPage.ts';
import { root } from './comments.ts';
import { environmentPage } from './environment.ts';
import { formatPages } from './formatPages.ts';
import { limitsPage } from './limitsPage.ts';
import { providersPage } from './providersPage.ts';

export const referenceFolder = join(root, 'docs/reference');

/** The text of each file in `referenceFolder`. */
export const referencePages = async (): Promise<Record<string, string>> => ({
  'vmcl.md': await commandPage(),
  'environment.md': environmentPage(),
  'limits.md': limitsPage(),
  'vault-stores.md': providersPage(),
  ...(await formatPages()),
});
