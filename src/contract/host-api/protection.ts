import type { Protection } from './hostState.ts';
/** True if a failover does not even try the VM. One that is only not proved is unprotected too, but gets its chance. */
export const isTied = ({ protected: isProtected, findings }: Protection): boolean =>
  !isProtected &&
  (findings.some(({ severity }) => severity === 'error') ||
    findings.every(({ id }) => id !== 'vm-not-proved'));
