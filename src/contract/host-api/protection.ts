import { type Finding } from '../finding.ts';
import type { Protection } from './hostState.ts';
/** True if a failover does not even try the VM. One that is only not proved is unprotected too, but gets its chance. */
export const isTied = ({ protected: isProtected, findings }: Protection): boolean =>
  !isProtected && (findings.some(({ severity }) => severity === 'error') || !findings.some(isDoubt));

/** Such a VM is not protected, but a failover may still start it. */
export const isDoubt = ({ id }: Pick<Finding, 'id'>): boolean =>
  id === 'vm-not-proved' || id.startsWith('vm-replica-');
