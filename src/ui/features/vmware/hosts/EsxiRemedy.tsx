import type { Finding } from '../../../../contract/finding.ts';
import type { Cluster } from '../../../../health/site/clusters.ts';
import { selectVmware } from '../../../../health/site/vmware.ts';
import { DialogButton } from '../../../components/dialogs/DialogButton.tsx';
import { useConsole } from '../../../store/ConsoleContext.tsx';
import { hosts as words } from '../texts/hosts.ts';
import { LogInDialog } from './LogInDialog.tsx';
import { ProbeDialog } from './ProbeDialog.tsx';

/** A new login does not help against these. */
const ofNetwork: readonly string[] = ['unreachable', 'timeout'];

/** The button that helps with a problem of an ESXi host, if one does. */
export function EsxiRemedy({ cluster, finding }: { cluster: Cluster; finding: Finding }) {
  const host = useConsole((state) =>
    selectVmware(state)[cluster.key]?.hosts.find(({ name }) => name === finding.host),
  );
  if (host === undefined || cluster.id === null) return null;
  const isProbe = finding.id === 'vmware-probe-failed';
  const isRefused =
    finding.id === 'vmware-host-silent' && !ofNetwork.includes(host.silent?.error.kind ?? 'timeout');
  if (!isProbe && !isRefused) return null;
  return (
    <DialogButton text={isProbe ? words.showProbe : words.setUpAgain} size="sm">
      {(close) =>
        isProbe ? (
          <ProbeDialog clusterId={cluster.id ?? ''} host={host} close={close} />
        ) : (
          <LogInDialog known={host.known} close={close} />
        )
      }
    </DialogButton>
  );
}
