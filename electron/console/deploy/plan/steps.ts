import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import type { Node } from '../context.ts';
import { testPath } from '../facts/answers.ts';
import type { Probe } from '../facts/probe.ts';
import { HOST_UNITS, loadedUnits, TMPFILES } from '../hostFiles.ts';
import { newcomerSteps } from './catchUp.ts';
import { confinementSteps } from './confinement/confinement.ts';
import type { Design } from './design.ts';
import { keySteps } from './dispatch.ts';
import { configurationSteps, longerWaitSteps } from './engine/configuration.ts';
import { engineSteps, membershipSteps } from './engine/engine.ts';
import { COROSYNC_CONF, filesOf, installedBy, manifestOf, stillFree } from './files.ts';
import { firewallSteps } from './firewall.ts';
import type { Inspection } from './inspection.ts';
import { packageSteps } from './packages/packages.ts';
import { joiningSteps, programSteps } from './program.ts';
import * as quorumDisks from './quorumDisks.ts';
import { type Retired, retiredFileSteps, retiredOf, retiredUnitSteps } from './retired.ts';
import * as poisonPill from './sbd/poisonPill.ts';
import { commandStep, fileStep, type PlannedFile, type Step } from './step.ts';
import { algorithmSteps, voterSteps, witnessSteps } from './witness.ts';

/** What `TMPFILES` creates, or closes to other users. Pacemaker's user may write to no other file here. */
const PRIVATE_FILES = [
  { path: `${hostPaths.state}/events.log`, is: '600 hacluster regular' },
  { path: '/run/minime/alert.lock', is: '600 hacluster regular' },
  { path: hostPaths.quorumDisks, is: '700 root directory' },
];

/** All steps of a deployment, done or not, host by host. The executor sorts them by stage. */
export function deploymentSteps(plan: Design, signal: AbortSignal): Step[] {
  return [
    ...plan.hosts.flatMap((host) => {
      const files = filesOf(plan, host);
      const retired = retiredOf(host.existing.manifest, installedBy(plan, host, files));
      const manifest = manifestOf(plan, host, files, retired);
      return [
        ...leftOverSteps(plan, host),
        ...manifestSteps(host, manifest),
        ...packageSteps(host, plan.resources.nodeArchives),
        ...keySteps(host, plan.hosts),
        ...firewallSteps(plan.spec, host),
        ...joiningSteps(host),
        ...installSteps(host.node, files, tmpfilesStep(host.node)),
        ...confinementSteps(host.node, host.confinement, HOST_UNITS),
        completeManifestStep(host, manifest),
        ...poisonPill.sightSteps(plan, host.node, signal),
        ...quorumDisks.sightSteps(plan, host.node),
        ...quorumDisks.privacySteps(plan, host.node),
        ...engineSteps(plan, host, signal),
        ...algorithmSteps(plan.spec, host),
        ...voterSteps(plan.spec, plan.witness, host.node),
        ...retiredUnitSteps(host.node, retired),
        ...programSteps(host),
        ...retiredFileSteps(host.node, retired),
        ...lastManifestSteps(host, manifestOf(plan, host, files), retired),
      ];
    }),
    ...witnessSteps(plan.witness),
    ...longerWaitSteps(plan),
    ...poisonPill.createSteps(plan),
    ...poisonPill.slotSteps(plan),
    ...quorumDisks.formatSteps(plan),
    ...newcomerSteps(plan),
    ...membershipSteps(plan),
    ...configurationSteps(plan),
  ];
}

/**
 * A deployment to other hosts, or under another name, may have been interrupted here. Its corosync.conf must go before
 * the manifest that lists it is replaced: the next attempt would take it for that of a foreign cluster.
 */
function leftOverSteps(plan: Design, host: Inspection): Step[] {
  const { manifest, corosyncConf } = host.existing;
  if (corosyncConf === undefined || manifest?.clusterId === plan.clusterId) return [];
  return [
    commandStep(host.node, 'packages', 'left-over', 'Delete what an interrupted deployment has left', {
      argv: ['rm', '--force', '--', COROSYNC_CONF],
      guard: stillFree(plan, host),
      done: async (probe) => !(await testPath(probe, '-e', COROSYNC_CONF)),
    }),
  ];
}

export function manifestSteps({ node }: Pick<Inspection, 'node'>, manifest: PlannedFile): Step[] {
  const { title, ...file } = manifest;
  return [
    commandStep(
      node,
      'packages',
      'config-folder',
      'Make the folder of Minime',
      foldersCommand(['/etc/minime']),
    ),
    fileStep(node, 'packages', title, file),
  ];
}

/** Writes the manifest again once all listed files are known. Usually it is complete from the start. */
function completeManifestStep({ node }: Inspection, manifest: PlannedFile): Step {
  const { title, ...file } = manifest;
  return fileStep(node, 'files', `${title}, complete`, file);
}

function lastManifestSteps({ node }: Inspection, manifest: PlannedFile, retired: Retired): Step[] {
  const { title, ...file } = manifest;
  if (retired.files.length + retired.units.length === 0) return [];
  return [fileStep(node, 'program', `${title}, without what was removed`, file)];
}

export const tmpfilesStep = (node: Node): Step =>
  commandStep(node, 'files', 'tmpfiles', 'Make the file that Pacemaker notes losses of hosts in', {
    argv: ['systemd-tmpfiles', '--create', TMPFILES],
    done: async (probe) => {
      const answer = await probe.exec('stat', '--format=%a %U %F', ...PRIVATE_FILES.map(({ path }) => path));
      const lines = answer.stdout.split('\n');
      return PRIVATE_FILES.every(({ is }, index) => lines[index]?.startsWith(is) === true);
    },
  });

export function installSteps(node: Node, files: readonly PlannedFile[], tmpfiles: Step): Step[] {
  const folders = new Set(files.map((file) => file.path.slice(0, file.path.lastIndexOf('/'))));
  const units = loadedUnits(files.map((file) => file.path));
  return [
    commandStep(
      node,
      'files',
      'folders',
      'Make the folders that are missing',
      foldersCommand([...folders, hostPaths.state, hostPaths.quorumDisks]),
    ),
    ...files.map(({ title, ...file }) => fileStep(node, 'files', title, file)),
    tmpfiles,
    commandStep(node, 'files', 'daemon-reload', 'Have systemd read the units', {
      argv: ['systemctl', 'daemon-reload'],
      done: async (probe) => {
        const show = (property: string, names: readonly string[]) =>
          probe.exec('systemctl', 'show', `--property=${property}`, ...names);
        const [found, read] = await Promise.all([
          show('LoadState', units.own),
          show('NeedDaemonReload', [...units.own, ...units.others]),
        ]);
        const fine = found.code === 0 && read.code === 0;
        return fine && !found.stdout.includes('=not-found') && !read.stdout.includes('=yes');
      },
    }),
  ];
}

function foldersCommand(folders: readonly string[]) {
  return {
    argv: ['mkdir', '--parents', ...folders],
    done: async (probe: Probe) => {
      const answer = await probe.exec('stat', '--format=%F', ...folders);
      return answer.code === 0;
    },
  };
}
