import { choiceWarnings } from '../../../../src/contract/deployment/choiceWarnings.ts';
import type { Finding } from '../../../../src/contract/finding.ts';
import type { Design } from './design.ts';
import type { Inspection } from './inspection.ts';

/**
 * What the admin should know before confirming. Findings with severity `error` must be accepted separately.
 */
export function warningsFor({ spec, hosts }: Pick<Design, 'spec' | 'hosts'>): Finding[] {
  return [...choiceWarnings(spec), ...hosts.filter(({ release }) => !release.tested).map(untestedRelease)];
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
