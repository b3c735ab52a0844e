import { choiceWarnings } from '../../../../src/contract/deployment/choiceWarnings.ts';
import type { Finding } from '../../../../src/contract/finding.ts';
import { firstOf } from '../../../../src/util/words.ts';
import type { Design } from './design.ts';
import type { Inspection } from './inspection.ts';
import { nodeFindings } from './packages/nodeFindings.ts';

/**
 * What the admin should know before confirming. Findings with severity `error` must be accepted separately.
 */
export function warningsFor({
  spec,
  hosts,
  resources,
}: Pick<Design, 'spec' | 'hosts'> & Partial<Pick<Design, 'resources'>>): Finding[] {
  return [
    ...choiceWarnings(spec),
    ...hosts.filter(({ release }) => !release.tested).map(untestedRelease),
    ...hosts.flatMap(({ node, packages }) => nodeFindings(node.name, packages.node, resources?.nodeArchives)),
    ...hosts.flatMap(autostartTakenOver),
  ];
}

export const untestedRelease = ({ node, release }: Pick<Inspection, 'node' | 'release'>): Finding => ({
  id: 'untested-distribution',
  severity: 'warning',
  host: node.name,
  title: `Deployment is untested on ${release.prettyName}.`,
  cause:
    'Package names, paths and security rules may differ from those of Debian 12 and 13, which are tested.',
  remedy: 'Try it on test machines first. It ends with a trial start, which shows whether VMs run there.',
});

function autostartTakenOver({ node, autostart = [] }: Inspection): Finding[] {
  if (autostart.length === 0) return [];
  return [
    {
      id: 'autostart-taken-over',
      severity: 'warning',
      host: node.name,
      title: `Minime takes over the autostart of ${firstOf(autostart, 10)}.`,
      cause: `After a boot, ${node.name} starts VMs only once it has quorum and its quorum disk.`,
      remedy: `If the cluster needs one for that, as its router or storage server, run "vmcl autostart keep NAME" on ${node.name} before its next boot.`,
    },
  ];
}
