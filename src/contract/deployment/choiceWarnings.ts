import type { Finding } from '../finding.ts';
import type { DeploymentSpec } from './deployment.ts';
import { usesSbd } from './deployment.ts';

/**
 * Returns warnings about the admin's choices, to be shown before deployment. Findings of severity `error`
 * have to be accepted individually.
 */
export function choiceWarnings({ hosts, fencing, transport, witness }: DeploymentSpec): Finding[] {
  const names = hosts.map(({ nodeName }) => nodeName).join(', ');
  const links = Math.min(...hosts.map((host) => host.linkAddresses.length));
  return [
    ...(fencing.method === 'manual'
      ? [
          {
            id: 'fenced-by-admin' as const,
            severity: 'warning' as const,
            title: 'No failover begins until an admin confirms that the host is off.',
            cause: 'Without fencing, a host cannot tell whether the other is dead or only cut off.',
            remedy:
              hosts.length > 2 || witness !== undefined
                ? 'Choose fencing by watchdog, or use the management boards.'
                : 'Add a witness, which can be any small Linux machine, or use the management boards.',
          },
        ]
      : []),
    ...(usesSbd(fencing) && fencing.watchdog === 'none'
      ? [
          {
            id: 'no-watchdog' as const,
            severity: 'warning' as const,
            title: `${names}: no watchdog (test machines only).`,
            cause: 'If a host hangs so badly that SBD stops, nothing resets it.',
          },
        ]
      : []),
    ...(links === 1
      ? [
          {
            id: 'single-link' as const,
            severity: 'warning' as const,
            title: 'There is only one heartbeat link.',
            cause: 'When this network fails, the hosts treat each other as failed, and one side is fenced.',
            remedy: 'Add a second network, even if it is the one that VMs use.',
          },
        ]
      : []),
    ...(transport.kind === 'knet'
      ? []
      : [
          {
            id: 'unencrypted-heartbeat' as const,
            severity: 'error' as const,
            title: 'Anyone on the heartbeat network can take over the hosts.',
            cause:
              'With UDP multicast or broadcast, Corosync neither encrypts nor authenticates. Whoever can reach this network can pose as a member of the cluster and run programs as root on every host.',
            remedy: 'Use knet. If you cannot, use a network that connects only these hosts.',
          },
        ]),
  ];
}
