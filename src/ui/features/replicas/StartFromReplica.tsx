import { Button } from '@patternfly/react-core';
import { useState } from 'react';
import { type StartableVm, startableVms } from '../../../health/site/startableVms.ts';
import { selectVmware } from '../../../health/site/vmware.ts';
import { useConsole } from '../../store/ConsoleContext.tsx';
import { StartStateDialog } from './StartStateDialog.tsx';
import { texts } from './texts.ts';
import { useReplicas } from './useReplicas.ts';

interface StartFromReplicaProps {
  clusterId: string;
  clusterKey: string;
  /** These VMs are down, or have lost their disks. */
  uuids: readonly string[];
}

/** A button for each of these VMs that is replicated, or has old disks. */
export function StartFromReplica({ clusterId, clusterKey, uuids }: StartFromReplicaProps) {
  const sections = useReplicas(clusterKey);
  const [chosen, setChosen] = useState<StartableVm | null>(null);
  const vmware = useConsole((state) => selectVmware(state)[clusterKey]);
  const all = startableVms(sections, vmware);
  return (
    <>
      {uuids
        .flatMap((uuid) => all.find((each) => each.uuid === uuid) ?? [])
        .map((vm) => (
          <Button key={vm.uuid} variant="secondary" size="sm" onClick={() => setChosen(vm)}>
            {vm.hasReplica ? texts.start.button(vm.name) : texts.start.otherButton(vm.name)}
          </Button>
        ))}
      {chosen === null ? null : (
        <StartStateDialog
          clusterId={clusterId}
          clusterKey={clusterKey}
          node={chosen.node}
          vm={chosen}
          close={() => setChosen(null)}
        />
      )}
    </>
  );
}
