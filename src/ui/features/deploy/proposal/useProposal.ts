import { useEffect, useRef } from 'react';
import { canGrow } from '../../../../health/site/abilities.ts';
import { type Cluster, selectClusters, selectFreeHosts } from '../../../../health/site/clusters.ts';
import { type Action, useAction } from '../../../components/useAction.ts';
import { useCall, useConsole, useConsoleClient } from '../../../store/ConsoleContext.tsx';
import { useDeploy, useDeployStore } from '../DeployContext.tsx';
import { withDefaults } from '../defaults/withDefaults.ts';
import { proposedHosts } from '../draft/eligibility.ts';

/**
 * Selects every host that can take part, until the admin changes the selection, and asks the selected hosts
 * for their facts.
 */
export function useProposal(): Action<[]> {
  const store = useDeployStore();
  const bareEmbedded = useConsole(({ embedded }) => embedded?.bare === true);
  const clusters = useConsole(selectClusters);
  const free = useConsole(selectFreeHosts).filter(
    ({ address }) => !clusters.some(({ view }) => view.witness?.address === address),
  );
  const hostIds = useDeploy(({ draft }) => draft.hostIds);
  // Of several single hosts, only the admin knows which one is to bring its backups into the cluster.
  const alone = clusters.filter(canGrow).map(({ viewFrom }) => viewFrom);
  const proposed = JSON.stringify(
    proposedHosts([...(alone.length === 1 ? alone : []), ...free], bareEmbedded, hostIds),
  );
  const chosen = JSON.stringify(hostIds);
  // Other hosts would replace a plan while it is read, and rows while they are filled in. Once a deployment has
  // begun, some of these hosts are already in a cluster.
  const isOpen = useDeploy(
    ({ draft, step, runId }) => !draft.touched.includes('hosts') && step === 'proposal' && runId === null,
  );
  useEffect(() => {
    if (!isOpen || chosen === proposed) return;
    const next = JSON.parse(proposed) as string[];
    store.setState(({ draft }) => ({ draft: { ...draft, hostIds: next } }));
  }, [store, isOpen, proposed, chosen]);

  const facts = useFacts();
  const ask = useRef(facts.run);
  useEffect(() => {
    const { draft, facts: known } = store.getState();
    const isKnown = draft.hostIds.toSorted().join() === Object.keys(known).toSorted().join();
    if (!isKnown && draft.hostIds.length > 0) void ask.current();
  }, [store, chosen]);
  return facts;
}

/** Asks the selected hosts for their facts, and proposes defaults based on them. */
function useFacts() {
  const call = useCall();
  const client = useConsoleClient();
  const store = useDeployStore();
  return useAction(async () => {
    const { hostIds } = store.getState().draft;
    const { hosts, sharedFolders, errors } = await call('deploy.facts', { hostIds });
    // The admin has selected other hosts meanwhile, and those are being asked.
    if (store.getState().draft.hostIds.join() !== hostIds.join()) return;
    const known = client.store.getState();
    const isChosen = (cluster: Cluster): boolean =>
      cluster.hosts.some(({ host }) => host !== null && hostIds.includes(host.id));
    const repaired = selectClusters(known).find((cluster) => !canGrow(cluster) && isChosen(cluster));
    const address = repaired?.view.witness?.address;
    const hostId = selectFreeHosts(known).find((host) => host.address === address)?.id ?? '';
    store.setState((state) => ({
      facts: Object.fromEntries(hosts.map((facts) => [facts.hostId, facts])),
      sharedFolders,
      factErrors: errors,
      draft: withDefaults(state.draft, {
        facts: hosts,
        sharedFolders,
        consoleAddresses: hostIds.flatMap((id) => known.entries[id]?.address ?? []),
        deployed: repaired && {
          clusterName: repaired.name,
          witness: address === undefined ? undefined : { hostId, address },
        },
        takenNames: selectClusters(known)
          .filter((cluster) => !isChosen(cluster))
          .map((cluster) => cluster.name),
      }),
    }));
  });
}
