import { createHash } from 'node:crypto';
import { shownPlace } from '../contract/backups/machinePlace.ts';
import { secondReadmeKey } from './names.ts';
import { secondReadme } from './secondReadme.ts';

/** The program age takes it as a file of identities. */
export const recoverySheetOf = (
  address: string,
  key: string,
  facts = 'name, region and retention: ____________________',
): string => `# Recovery sheet of a Minime vault. Print it, and keep it away from the hosts.
# If the hosts and this sheet are lost, nobody can open the copies.
#
# Vault: ${shownPlace(address)}
# Its ${facts.replace(/\s+/g, ' ')}
# Who can get access to it, and how: ______________________________
#
# After a loss, set up any host in Minime. Choose Backups, Open a vault.
# Without Minime, follow ${secondReadmeKey} in the vault. Its SHA-256 must be
# ${createHash('sha256').update(secondReadme).digest('hex')}
${key}
`;
