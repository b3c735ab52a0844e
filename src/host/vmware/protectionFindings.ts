import type { Finding } from '../../contract/finding.ts';
import { hasFailed, lockProofOf } from '../../contract/vmware/probe.ts';
import type { KnownVmwareHost } from '../../contract/vmware/vmwareSettings.ts';
import type { VmwareState } from '../../contract/vmware/vmwareState.ts';
import { vcenterWarnings } from '../../planner/vmware/vcenter.ts';

/** What weakens the protection of a host. Pure. */
export function protectionFindings(known: KnownVmwareHost, state: VmwareState | undefined): Finding[] {
  if (known.protected !== true || state === undefined) return [];
  const { name: host, probe } = known;
  const found = vcenterWarnings(host, state.vcenter);
  for (const datastore of state.datastores) {
    const proof = lockProofOf(probe, datastore);
    if (proof === undefined || proof.proved) continue;
    const { message = '', cause = '' } = proof.tried?.error ?? {};
    found.push({
      id: 'vmware-locks-unproved',
      severity: 'warning',
      host,
      subject: datastore.name,
      title: `VMs on ${datastore.name} do not fail over from or to ${host}: the test of its locks has failed.`,
      cause: `${message} ${cause}`.trim(),
      remedy: `Check that datastore and its server, or move the VMs to another. Then probe ${host} again.`,
    });
  }
  if (hasFailed(probe, 'autostart'))
    found.push({
      id: 'vmware-autostart-unproved',
      severity: 'warning',
      host,
      title: `${host} has not proved that it keeps changes of autostart. After a boot, it may start a VM that has left.`,
      cause: probe?.steps.find(({ step }) => step === 'autostart')?.error?.message,
      remedy: 'Look at the report of its probe, and check its boot device. Then probe it again.',
    });
  return found;
}
