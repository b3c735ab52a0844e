import { type DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';
import { DISPATCH_UNIT, UNIT_FOLDER } from '../hostFiles.ts';
import { type PlannedFile } from './step.ts';

export const peersDropIn = `${UNIT_FOLDER}/pacemaker.service.d/minime-peers.conf`;

const order = `[Unit]
# Quorum disks are mounted and unmounted with the help of the other hosts.
Wants=${DISPATCH_UNIT}
After=${DISPATCH_UNIT}
`;

const vote = `[Unit]
# A host that is alone has quorum only while this runs.
Wants=corosync-qdevice.service
After=corosync-qdevice.service
`;

const pledge = `[Service]
# Once Pacemaker has stopped, SBD no longer resets this host for a loss of quorum. So while VMs run here, the other hosts are told first,
# unless the cluster is being removed.
ExecStop=-/bin/sh -c 'while systemctl is-enabled --quiet ${DISPATCH_UNIT} && ! /usr/sbin/vmcl disarm; do sleep 1; done'
`;

export const hasPledges = ({
  fencing,
  sharedFolders,
}: Pick<DeploymentSpec, 'fencing' | 'sharedFolders'>): boolean =>
  fencing.method === 'sbd-watchdog' && sharedFolders.length === 0;

export function sharingNothingFiles({
  fencing,
  sharedFolders,
  quorumDisks,
  witness,
}: DeploymentSpec): PlannedFile[] {
  const parts =
    (witness === undefined ? '' : vote) +
    (quorumDisks.kind === 'copies' ? order : '') +
    (hasPledges({ fencing, sharedFolders }) ? pledge : '');
  const text = `# Written by Minime, for pacemaker.service.\n${parts}`;
  return parts === ''
    ? []
    : [
        {
          title: 'Have Pacemaker start and stop in step with the other hosts',
          path: peersDropIn,
          mode: '0644',
          bytes: Buffer.from(text),
          shown: text,
        },
      ];
}
