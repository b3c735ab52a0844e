import { askAdminAgent } from '../../../../src/contract/cluster/fencingTime.ts';
import { type DeploymentSpec } from '../../../../src/contract/deployment/deployment.ts';
import { type PlannedFile } from './step.ts';

const script = `#!/bin/sh
# Written by Minime. Pacemaker runs nothing without a fence device. This one always fails, so it waits for an admin's word.
case "$* $([ $# -gt 0 ] || cat)" in
  *metadata*)
    echo '<?xml version="1.0"?><resource-agent name="${askAdminAgent}" shortdesc="An admin confirms that a host is off"><longdesc/><parameters/>'
    echo '<actions><action name="reboot"/><action name="off"/><action name="monitor"/><action name="metadata"/></actions></resource-agent>' ;;
  *action=monitor*) ;;
  *) echo 'This cluster has no fence device. Switch the host off, and confirm that.' >&2; exit 1 ;;
esac
`;

export const askAdminFiles = ({ fencing }: DeploymentSpec): PlannedFile[] =>
  fencing.method === 'manual'
    ? [
        {
          title: 'Install the fence agent that waits for an admin',
          path: `/usr/sbin/${askAdminAgent}`,
          mode: '0755',
          bytes: Buffer.from(script),
          shown: script,
        },
      ]
    : [];
