import { MinimeError } from '../../../../src/contract/errors.ts';
import type { Manifest } from '../../../../src/contract/host-api/manifest.ts';
import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import { withProgram } from '../../../../src/provision/perlOrPython.ts';
import { type DeployContext, type Node, nodesOf } from '../context.ts';
import { probeOf } from '../facts/probe.ts';
import { HOST_UNITS, type HostResources } from '../hostFiles.ts';
import { confinementSteps } from '../plan/confinement/confinement.ts';
import { type Design, isJoining } from '../plan/design.ts';
import { listedFiles, manifestFile, resourceFiles } from '../plan/files.ts';
import { WITNESS_PORT } from '../plan/firewall.ts';
import type { Inspection } from '../plan/inspection.ts';
import { agentSteps } from '../plan/program.ts';
import { optionalUnits } from '../plan/retired.ts';
import { commandStep, fileStep, type Step } from '../plan/step.ts';
import { deploymentSteps, installSteps, tmpfilesStep } from '../plan/steps.ts';
import type { Installed } from '../removal/installed.ts';

/*
 * What takes long or may fail is done while the cluster still protects its VMs: packages, keys, open ports,
 * the witness, and the host program that can pause. None of it changes the cluster, so an admin may stop here.
 */

export function preparationSteps(plan: Design, leaving: readonly Installed[], signal: AbortSignal): Step[] {
  const members = plan.hosts.filter(({ node }) => !isJoining(plan, node));
  // The manifest of the target would list files that a member does not have yet.
  const isManifest = ({ node, action }: Step): boolean =>
    action.kind === 'file' && action.path === hostPaths.manifest && !isJoining(plan, node);
  const isEarly = (step: Step): boolean => ['packages', 'keys'].includes(step.stage) && !isManifest(step);
  return [
    ...members.flatMap((host) => programUpdateSteps(host, plan.resources, host.packages.added)),
    ...deploymentSteps(plan, signal).filter(isEarly),
    ...members.flatMap((host) => [
      ...unusedUnitSteps(host),
      ...confinementSteps(host.node, host.confinement, HOST_UNITS),
    ]),
    // A host whose units an earlier attempt has stopped takes no part in the pause.
    ...leaving
      .filter(({ existing }) => existing.answersPeers === true)
      .flatMap((host) => programUpdateSteps(host, plan.resources, [])),
  ];
}

/** Installs this console's host program, and lists it and the `added` packages in the manifest. */
function programUpdateSteps(
  { node, existing: { manifest } }: Pick<Inspection, 'node' | 'existing'>,
  resources: HostResources,
  added: readonly string[],
): Step[] {
  if (manifest === undefined) return [];
  const files = resourceFiles(resources);
  const listed = new Map([...manifest.files, ...listedFiles(files)].map((file) => [file.path, file]));
  const updated: Manifest = {
    ...manifest,
    vmclVersion: resources.version,
    files: [...listed.values()],
    packages: [...new Set([...manifest.packages, ...added])].toSorted(),
  };
  const { title, ...file } = manifestFile(updated);
  return [
    fileStep(node, 'packages', title, file),
    ...installSteps(node, files, tmpfilesStep(node)),
    ...agentSteps(node, HOST_UNITS),
  ];
}

/** Debian enables a service with its package. Corosync would then need an SBD that has no configuration yet. */
function unusedUnitSteps({ node, existing }: Inspection): Step[] {
  return optionalUnits
    .filter((unit) => existing.manifest?.units.includes(unit) !== true)
    .map((unit) =>
      commandStep(node, 'packages', `unused/${unit}`, `Keep ${unit} from starting before it is configured`, {
        argv: ['systemctl', 'disable', unit],
        done: async (probe) =>
          (await probe.exec('systemctl', 'is-enabled', unit)).stdout.trim() !== 'enabled',
      }),
    );
}

const connect = withProgram({
  perl: 'use IO::Socket::IP; IO::Socket::IP->new(PeerHost => $ARGV[0], PeerPort => $ARGV[1], Timeout => 5) or die "$@\\n"',
  python: 'import socket, sys; socket.create_connection((sys.argv[1], int(sys.argv[2])), 5)',
});

/** Rejects if the witness is out of reach, since the pause can end only with its vote. */
export async function mustReachWitness({ spec }: Design, context: DeployContext): Promise<void> {
  const address = spec.witness?.address;
  if (address === undefined) return;
  const mustReach = async ({ name, remote }: Node): Promise<void> => {
    const answer = await probeOf(remote, context.signal).exec(...connect, address, String(WITNESS_PORT));
    if (answer.code === 0) return;
    throw new MinimeError({
      kind: 'unreachable',
      host: name,
      message: `${name} cannot reach the witness at ${address}, TCP port ${WITNESS_PORT}.`,
      cause: answer.stderr.trim().split('\n').at(-1),
      remedy:
        'Check that address, the firewalls, and corosync-qnetd there. Or choose another witness, or none, as part of this change.',
    });
  };
  for (const node of nodesOf(spec.hosts, context)) await mustReach(node);
}
