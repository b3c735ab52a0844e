import type { DeploymentSpec } from '../../src/contract/deployment/deployment.ts';
import { withDefaults } from '../../src/ui/features/deploy/defaults/withDefaults.ts';
import { emptyDraft } from '../../src/ui/features/deploy/draft/draft.ts';
import { toSpec } from '../../src/ui/features/deploy/draft/toSpec.ts';
import { sharedMountPoint } from '../lab/names.ts';
import type { LabConsole } from '../support/labConsole.ts';

/** What the wizard proposes for the hosts of the console, by the wizard's own code. */
export async function proposedSpec(console_: LabConsole): Promise<DeploymentSpec> {
  const hostIds = [...console_.hostIds.values()];
  const { hosts: facts, sharedFolders } = await console_.call('deploy.facts', { hostIds });
  const consoleAddresses = console_.lab.hosts.map(({ address }) => address);
  const draft = withDefaults(
    { ...emptyDraft(), hostIds },
    { facts, sharedFolders, consoleAddresses, takenNames: [] },
  );
  // The wizard leaves this field to the admin unless it finds a network mount, a storage pool or a VM there.
  const folders = draft.sharedFolders.map((folder) => (folder === '' ? sharedMountPoint : folder));
  const { spec, problems } = toSpec({ ...draft, sharedFolders: folders }, null);
  if (spec === null) throw new Error(`The wizard's proposal is incomplete: ${JSON.stringify(problems)}`);
  return spec;
}
