import type { BackupsSection } from '../../contract/backups/backupStatus.ts';
import { isRun } from '../../contract/backups/hooks.ts';
import type { Finding } from '../../contract/finding.ts';
import { hostPaths } from '../../contract/hostPaths.ts';
import type { Cluster } from '../site/clusters.ts';

type Told = Pick<BackupsSection, 'hooks'>;

/** A VM is backed up with the hooks of the host that it is on, so a move must not change them. */
export function differentHooks(
  { hosts }: Pick<Cluster, 'hosts'>,
  sections: Record<string, Told>,
): Finding | undefined {
  const told = hosts.flatMap(({ host }) => {
    const section = host?.freshness === 'live' ? sections[host.id] : undefined;
    return host === null || section === undefined
      ? []
      : { host: host.name, hooks: section.hooks?.filter(isRun) };
  });
  const names = [...new Set(told.flatMap(({ hooks = [] }) => hooks.map(({ name }) => name)))].sort();
  const differences = names.flatMap((name) => {
    const byDigest = new Map<string | undefined, string[]>();
    for (const { host, hooks } of told) {
      const digest = hooks?.find((hook) => hook.name === name)?.digest;
      byDigest.set(digest, [...(byDigest.get(digest) ?? []), host]);
    }
    const lacking = byDigest.get(undefined);
    byDigest.delete(undefined);
    const versions = [...byDigest.values()].map((group) => group.join(', '));
    return [
      ...(lacking === undefined ? [] : [`${name} does not run on ${lacking.join(', ')}.`]),
      ...(versions.length < 2 ? [] : [`${name} on ${versions.join(' differs from that on ')}.`]),
    ];
  });
  if (differences.length === 0) return undefined;
  const older = told.flatMap(({ host, hooks }) => (hooks === undefined ? host : []));
  return {
    id: 'backup-hooks-differ',
    severity: 'warning',
    title: 'The hosts have different backup hooks',
    cause: differences.join(' '),
    remedy: [
      ...(older.length === 0 ? [] : [`Update the host program of ${older.join(', ')}.`]),
      `Put the same files into ${hostPaths.backupHooks} on all hosts: a VM that moves is backed up with the hooks of its new host.`,
    ].join(' '),
  };
}
