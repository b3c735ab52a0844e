import { useState } from 'react';
import { type Cluster } from '../../../../health/site/clusters.ts';
import { type EsxiHost, selectVmware } from '../../../../health/site/vmware.ts';
import { ActionMenu } from '../../../components/ActionMenu.tsx';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { ConfirmOffDialog } from '../../confirm-off/ConfirmOffDialog.tsx';
import { BoardDialog } from '../failover/BoardDialog.tsx';
import { StopDialog } from '../failover/StopDialog.tsx';
import { board, ofHost, stop } from '../texts/failover.ts';
import { hosts as words } from '../texts/hosts.ts';
import { LogInDialog } from './LogInDialog.tsx';
import { ProbeDialog } from './ProbeDialog.tsx';
import { RemoveEsxiDialog } from './RemoveEsxiDialog.tsx';

type HostDialog = 'probe' | 'set-up' | 'remove' | 'board' | 'stop' | 'confirm-off';

export function VmwareHostMenu({ host, cluster }: { host: EsxiHost; cluster: Cluster }) {
  const all = useConsole(selectVmware)[cluster.key]?.hosts ?? [];
  const [open, setOpen] = useState<HostDialog | null>(null);
  const { name, known } = host;
  const dialog = { clusterId: cluster.id ?? '', host, close: () => setOpen(null) };
  const item = (label: string, kind: HostDialog, isDanger = false) => ({
    label,
    isDanger,
    onClick: () => setOpen(kind),
  });
  const items = [
    item(words.showProbe, 'probe'),
    item(board.open, 'board'),
    known.protected || known.stopped ? item(known.stopped ? stop.end : stop.begin, 'stop') : [],
    known.protected && host.silent ? item(ofHost.confirmOff, 'confirm-off', true) : [],
    {
      ...item(words.setUpAgain, 'set-up'),
      isDisabled: cluster.viewFrom.embedded,
      description: words.setUpAgainHint,
    },
    item(words.remove, 'remove', true),
  ];
  return (
    <>
      <ActionMenu label={words.actionsOf(name)} items={items.flat()} />
      {open === 'board' ? <BoardDialog {...dialog} all={all} /> : null}
      {open === 'stop' ? <StopDialog {...dialog} /> : null}
      {open === 'confirm-off' ? (
        <ConfirmOffDialog {...dialog} host={name} blocksAllVms={false} isEsxi />
      ) : null}
      {open === 'probe' ? <ProbeDialog {...dialog} /> : null}
      {open === 'remove' ? <RemoveEsxiDialog {...dialog} /> : null}
      {open === 'set-up' ? <LogInDialog known={known} close={dialog.close} /> : null}
    </>
  );
}
