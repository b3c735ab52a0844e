import type { KnownVmwareHost } from '../../../../contract/vmware/vmwareSettings.ts';
import { navigate } from '../../../routes/useRoute.ts';
import { AddHostDialog } from '../../host-connection/AddHostDialog.tsx';
import { WorkstationLogInDialog } from './WorkstationLogInDialog.tsx';

/**
 * Adds an ESXi host like any other, also one that is to be set up again. The list of hosts shows why a login fails.
 * After one that works, `FoundEsxiDialog` opens.
 */
export function LogInDialog({ known, close }: { known?: KnownVmwareHost; close: () => void }) {
  if (known?.workstation !== undefined) return <WorkstationLogInDialog known={known} close={close} />;
  const port = known === undefined || known.sshPort === 22 ? '' : String(known.sshPort);
  return (
    <AddHostDialog
      suggestedAddress={known?.address ?? ''}
      suggested={{ user: 'root', port }}
      added={() => navigate({ screen: 'hosts' })}
      close={close}
    />
  );
}
