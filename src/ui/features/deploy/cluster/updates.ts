import type { Connection } from '../../../../contract/console-api/inventory.ts';
import { compareVersions } from '../../../../contract/version.ts';
import type { Cluster } from '../../../../health/site/clusters.ts';
import type { ConsoleState } from '../../../store/state.ts';

/**
 * True if the program of a host differs from this console's, or if the last update has not reached its end: the hosts
 * may have the new program by then, but not all that belongs to it. Never while a host has a newer one, which the
 * update would replace with an older one.
 */
export const needsUpdate =
  (cluster: Cluster) =>
  (state: ConsoleState): boolean => {
    const programs = programsOf(cluster, state);
    if (programs.includes('newer')) return false;
    return programs.includes('different') || wasInterrupted(cluster, state) || lacksRules(cluster, state);
  };

function programsOf({ hosts }: Cluster, { app, sections }: ConsoleState): Connection['program'][] {
  if (app === null) return [];
  return hosts.map(({ host }) => {
    if (host === null) return undefined;
    const { state, program, vmclVersion = sections.system[host.id]?.vmclVersion } = host.connection;
    const age = compareVersions(vmclVersion ?? app.version, app.version);
    if (age > 0) return 'newer';
    return program ?? (age < 0 || state === 'version-mismatch' ? 'different' : undefined);
  });
}

/** An update also adds the rules for a security module that was switched on later. */
const lacksRules = ({ hosts }: Cluster, { sections }: ConsoleState): boolean =>
  hosts.some(
    ({ host }) =>
      host !== null &&
      sections.system[host.id]?.problems.some(({ id }) => id === 'confinement-rules-missing'),
  );

/** Operations are listed newest first. A deployment does everything that an update does. */
function wasInterrupted({ name }: Cluster, { operations }: ConsoleState): boolean {
  const last = operations.find(
    ({ kind, clusterName }) => clusterName === name && ['update-host-program', 'deploy'].includes(kind),
  );
  return last?.kind === 'update-host-program' && ['failed', 'cancelled'].includes(last.state);
}
