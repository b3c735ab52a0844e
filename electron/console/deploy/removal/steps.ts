import { basename, dirname } from 'node:path/posix';
import { beatFile } from '../../../../src/contract/cluster/heartbeats.ts';
import { type Finding } from '../../../../src/contract/finding.ts';
import type { HostConfig, Manifest } from '../../../../src/contract/host-api/manifest.ts';
import { remedyFiles } from '../../../../src/contract/host-api/unattendedUpgrades.ts';
import { documentsFolder, hostPaths } from '../../../../src/contract/hostPaths.ts';
import { testCommand } from '../../ssh/command/files.ts';
import { property } from '../cib/compare.ts';
import type { Node } from '../context.ts';
import { outputIfThere, testPath } from '../facts/answers.ts';
import { type Mount, mountsOf } from '../facts/hostStorage.ts';
import type { Probe } from '../facts/probe.ts';
import { WATCHDOG_DROP_IN } from '../facts/watchdogs.ts';
import { DROP_IN_FOLDERS } from '../hostFiles.ts';
import { CIB_FILE } from '../plan/engine/configuration.ts';
import { liveCib } from '../plan/inspection.ts';
import { peersDropIn } from '../plan/sharingNothing.ts';
import { allAre, commandStep, type Step } from '../plan/step.ts';
import { type Purge, purgeSteps } from './purge.ts';

/** Pacemaker first stops its resources. That may take as long as unmounting a quorum disk. */
const STOP_TIMEOUT_MS = 180_000;

/** Milliseconds before unmounting a busy disk is abandoned. */
const UNMOUNT_TIMEOUT_MS = 30_000;

/** Lists the VMs that the host program starts instead of libvirt. */
const AUTOSTART_RECORD = `${hostPaths.state}/autostart.json`;

const OUR_UNITS = 'minime-*';

async function failed(probe: Probe): Promise<string[]> {
  const argv = ['systemctl', 'list-units', '--all', '--plain', '--no-legend', '--state=failed', OUR_UNITS];
  return (await probe.output(...argv)).split('\n').filter((line) => line.trim() !== '');
}

/**
 * After these steps, Pacemaker no longer moves, restarts or fences anything. What is running keeps running.
 */
export function quiesceSteps(leader: Node): Step[] {
  const set = (name: string, value: string, ifUnset?: string) =>
    commandStep(leader, 'quiesce', name, `Set ${name} to ${value}`, {
      argv: ['crm_attribute', '--type', 'crm_config', '--name', name, '--update', value],
      done: async (probe) => {
        const cib = await liveCib(probe);
        return cib === null || (property(cib, name) ?? ifUnset) === value;
      },
    });
  return [
    set('maintenance-mode', 'true'),
    set('stonith-enabled', 'false'),
    // Overrides the old name, but only if it is set.
    set('fencing-enabled', 'false', 'false'),
  ];
}

/** The command writes a line for each VM that gets no autostart, among the JSON lines of its log. */
const withheldAutostart = (host: string, stderr: string): Finding[] =>
  stderr
    .split('\n')
    .filter((line) => line.trim() !== '' && !line.startsWith('{'))
    .map((title) => ({ id: 'autostart-withheld', severity: 'warning', host, title }));

/**
 * Stops the services on a host. Because of the maintenance mode, its quorum disk stays mounted until the
 * unmount step.
 */
export function stopSteps(
  node: Node,
  units: readonly string[],
  keepsSettings = false,
  disarms = false,
): Step[] {
  const ours = units.filter((unit) => unit.startsWith('minime-'));
  const engine = units.filter((unit) => !unit.startsWith('minime-'));
  const down = (names: readonly string[]) => async (probe: Probe) =>
    (await Promise.all(names.map((unit) => allAre(probe, 'is-active', [unit], 'active')))).every((up) => !up);
  return [
    commandStep(node, 'stop-resources', 'units', 'Stop the units of Minime', {
      argv: ['systemctl', 'disable', '--now', ...ours],
      done: async (probe) => (await down(ours)(probe)) && !(await anyEnabled(probe, ours)),
      timeoutMs: STOP_TIMEOUT_MS,
    }),
    commandStep(node, 'stop-resources', 'autostart', 'Give libvirt back the autostart of VMs', {
      argv: [hostPaths.command, 'autostart', 'restore'],
      // For each VM that was restored or moved, it may wait for a silent VMware host.
      timeoutMs: 15 * 60_000,
      // Runs after the host program has stopped, since its next sync would take autostart over again. Skipped
      // if there is no record: there is nothing to restore, and the host program may be too old to know the
      // command. Also skipped if an earlier removal has deleted the host program, since it did this first.
      done: async (probe) => {
        const needed = [AUTOSTART_RECORD, hostPaths.program];
        const found = await Promise.all(needed.map((path) => testPath(probe, '-e', path)));
        return found.includes(false);
      },
      verify: false,
      findings: (stderr) => withheldAutostart(node.name, stderr),
    }),
    ...(keepsSettings
      ? [
          commandStep(node, 'stop-resources', 'settings', 'Save the jobs, priorities and notifications', {
            argv: [hostPaths.command, 'keep-settings'],
            // An earlier attempt has saved them before it stopped Pacemaker.
            done: async (probe) =>
              (await down(['pacemaker.service'])(probe)) &&
              (await testPath(probe, '-d', `${hostPaths.state}/${documentsFolder}`)),
            verify: false,
          }),
        ]
      : []),
    ...(disarms
      ? [
          // With Minime's units disabled, the stop of Pacemaker skips this.
          commandStep(
            node,
            'stop-resources',
            'disarm',
            'Tell the other hosts that this one no longer resets itself',
            {
              argv: [hostPaths.command, 'disarm'],
              // A release without that file has given no pledge, and lacks the command.
              done: async (probe) =>
                (await down(['pacemaker.service'])(probe)) || !(await testPath(probe, '-e', peersDropIn)),
              verify: false,
              timeoutMs: STOP_TIMEOUT_MS,
            },
          ),
        ]
      : []),
    commandStep(node, 'stop-resources', 'pacemaker', 'Stop Pacemaker', {
      argv: ['systemctl', 'stop', 'pacemaker.service'],
      done: down(['pacemaker.service']),
      timeoutMs: STOP_TIMEOUT_MS,
    }),
    commandStep(node, 'stop-engine', 'corosync', 'Stop Corosync and SBD', {
      argv: [
        'systemctl',
        'stop',
        'corosync.service',
        ...engine.filter((unit) => unit.startsWith('corosync-')),
      ],
      done: down(engine),
      timeoutMs: STOP_TIMEOUT_MS,
      wait: { timeoutMs: 30_000, pending: () => Promise.resolve('SBD is still running.') },
    }),
    commandStep(node, 'stop-engine', 'disable', 'Start the engine at boot no more', {
      argv: ['systemctl', 'disable', ...engine],
      done: async (probe) => !(await anyEnabled(probe, engine)),
    }),
  ];
}

/** Unmounts every quorum disk on this host: its own and, after a failover, those of other hosts. */
export function unmountSteps(node: Node, disks: readonly { home: string; source: string }[]): Step[] {
  return disks.flatMap(({ home, source }) => {
    const folder = `${hostPaths.quorumDisks}/${home}`;
    return [
      commandStep(node, 'unmount', home, `Unmount the quorum disk of ${home}`, {
        argv: ['umount', folder],
        done: async (probe) => (await probe.exec('mountpoint', '--quiet', folder)).code !== 0,
        // The host program may be reading the disk at this moment, since it reports every change to connected
        // consoles.
        mayFail: true,
        wait: { timeoutMs: UNMOUNT_TIMEOUT_MS, again: true },
      }),
      commandStep(node, 'unmount', `${home}-loop`, `Release the image of ${home}'s quorum disk`, {
        argv: ['sh', '-c', DETACH, 'sh', source],
        // A loop device that is still open is marked for automatic removal on close, which is sufficient.
        done: async (probe) => {
          const argv = ['losetup', '--noheadings', '--output', 'AUTOCLEAR', '--associated', source];
          // A host whose storage has failed must still be removable. Its loop device then stays until it boots.
          if ((await probe.exec(...testCommand('-f', source))).code !== 0) return true;
          return (await probe.output(...argv)).split('\n').every((mark) => mark.trim() !== '0');
        },
        // The device may disappear between listing and detaching it.
        mayFail: true,
      }),
    ];
  });
}

/** Unmounts the backup disks on this host. Their content stays. */
export const unmountBackupSteps = (node: Node, mounts: readonly Mount[]): Step[] =>
  mounts
    .filter(({ folder }) => dirname(folder) === hostPaths.backupDisks)
    .map(({ folder }) =>
      commandStep(
        node,
        'unmount',
        `backup-disk-${basename(folder)}`,
        `Unmount the backup disk ${basename(folder)}`,
        {
          argv: ['umount', folder],
          // Not by `mountpoint`, which fails on a file system that has shut down.
          done: async (probe) => (await mountsOf(probe)).every((mount) => mount.folder !== folder),
          // An interrupted backup releases the disk within seconds.
          mayFail: true,
          wait: { timeoutMs: UNMOUNT_TIMEOUT_MS, again: true },
        },
      ),
    );

/** Deletes this host's heartbeat. Storage that is gone must not keep the cluster from being removed. */
export function heartbeatSteps(node: Node, config: HostConfig | undefined): Step[] {
  const files =
    config?.sharedFolders?.map((folder) => beatFile(folder, config.clusterId, config.nodeName)) ?? [];
  if (files.length === 0) return [];
  return [
    commandStep(node, 'clean', 'heartbeat', 'Delete the heartbeat on the shared storage', {
      argv: ['rm', '--force', '--', ...files],
      done: async () => false,
      mayFail: true,
      verify: false,
    }),
  ];
}

const DETACH =
  'losetup --noheadings --output NAME --associated "$1" | xargs --no-run-if-empty --max-args=1 losetup --detach';

/** Unloads the watchdog driver, if deployment had it loaded. */
export function unloadSteps(node: Node, driver: string | null): Step[] {
  if (driver === null) return [];
  return [
    commandStep(node, 'clean', 'watchdog', `Unload the watchdog driver ${driver}`, {
      argv: ['modprobe', '--remove', driver],
      done: async (probe) => !(await testPath(probe, '-e', `/sys/module/${driver}`)),
      // Something else may be using the driver now. It will not be loaded at the next boot.
      mayFail: true,
      verify: false,
    }),
  ];
}

/** Persistent state of Corosync and Pacemaker. */
const ENGINE_STATE = ['/var/lib/pacemaker/cib', '/var/lib/pacemaker/pengine', '/var/lib/corosync'];

/**
 * What a removal that is repeated needs: a host without the command counts as bare, and the console would forget the
 * cluster. The manifest is the last of them.
 */
const NEEDED_TO_REPEAT: readonly string[] = [hostPaths.command, hostPaths.hostConfig, hostPaths.manifest];

const absent = (paths: readonly string[]) => async (probe: Probe) =>
  (await Promise.all(paths.map((path) => testPath(probe, '-e', path)))).every((isThere) => !isThere);

const deleteSteps = (node: Node, files: readonly string[]): Step[] => [
  commandStep(node, 'clean', 'engine-state', 'Delete what Corosync and Pacemaker remember', {
    argv: ['find', ...ENGINE_STATE, '-type', 'f', '-delete'],
    done: async (probe) => {
      const found = ENGINE_STATE.map((folder) =>
        outputIfThere(probe, folder, ['find', folder, '-type', 'f']),
      );
      return (await Promise.all(found)).join('').trim() === '';
    },
  }),
  commandStep(node, 'clean', 'files', 'Delete the files', {
    argv: ['rm', '--force', '--', ...files, ...remedyFiles],
    done: absent([...files, ...remedyFiles]),
  }),
];

/** Removes what only a cluster needs. `kept`: the files of a host that is alone. */
export function leaveEngineSteps(node: Node, manifest: Manifest, kept: readonly { path: string }[]): Step[] {
  const stay = [...NEEDED_TO_REPEAT, hostPaths.clusterKey, ...kept.map(({ path }) => path)];
  const files = [...manifest.files.map(({ path }) => path), CIB_FILE].filter((path) => !stay.includes(path));
  const ofPause = [`${hostPaths.state}/pause.json`, hostPaths.engineHeld];
  const ofRun = ['/run/minime/homes', '/run/minime/heartbeats'];
  const folders = [hostPaths.dispatch, ...ofRun, ...ofPause, `${hostPaths.state}/survivor.json`];
  return [
    ...deleteSteps(node, files),
    commandStep(node, 'clean', 'state', 'Delete what the host knew of the others', {
      argv: ['rm', '--recursive', '--force', '--one-file-system', '--', ...folders],
      done: absent(folders),
    }),
  ];
}

/**
 * Removes everything listed in the manifest. Files are removed before packages, so that the package manager
 * finds its folders empty.
 */
export function cleanSteps(node: Node, manifest: Manifest, packages: Purge, keepsNode = false): Step[] {
  const files = [...manifest.files.map((file) => file.path), CIB_FILE].filter(
    (path) => !NEEDED_TO_REPEAT.includes(path),
  );
  // These also contain records of failovers and incomplete keys.
  const stateFolders = [
    hostPaths.state,
    ...(keepsNode ? [] : [hostPaths.nodeFolder]),
    hostPaths.dispatch,
    '/run/minime',
  ];
  const emptyFolders = [
    ...[hostPaths.config, '/usr/lib/minime', hostPaths.agentFolder],
    ...[...DROP_IN_FOLDERS, dirname(WATCHDOG_DROP_IN)],
  ];
  return [
    commandStep(node, 'clean', 'metrics', 'Delete the file of metrics', {
      argv: [hostPaths.command, 'metrics', '--no-textfile'],
      done: absent([`${hostPaths.state}/metrics.json`]),
      // An earlier removal may have deleted the program.
      mayFail: true,
      verify: false,
    }),
    ...deleteSteps(node, files),
    ...purgeSteps(node, packages),
    commandStep(node, 'clean', 'state', 'Delete the state of Minime', {
      argv: ['rm', '--recursive', '--force', '--one-file-system', '--', ...stateFolders],
      done: absent(stateFolders),
    }),
    commandStep(node, 'clean', 'daemon-reload', 'Have systemd forget the units', {
      argv: ['systemctl', 'daemon-reload'],
      done: (probe) => absent([hostPaths.manifest])(probe),
      verify: false,
    }),
    commandStep(node, 'clean', 'reset-failed', 'Have systemd forget how they ended', {
      argv: ['systemctl', 'reset-failed', OUR_UNITS],
      done: async (probe) => (await failed(probe)).length === 0,
      mayFail: true,
    }),
    commandStep(node, 'clean', 'manifest', 'Delete the list of what was installed', {
      argv: ['rm', '--force', '--', ...NEEDED_TO_REPEAT],
      done: absent(NEEDED_TO_REPEAT),
    }),
    commandStep(node, 'clean', 'folders', 'Delete the folders', {
      argv: ['find', ...emptyFolders, '-maxdepth', '0', '-empty', '-delete'],
      done: absent([hostPaths.config, ...(keepsNode ? [] : ['/usr/lib/minime']), hostPaths.agentFolder]),
      // find reports an error for folders that no longer exist.
      mayFail: true,
      wait: {
        timeoutMs: 0,
        pending: () => Promise.resolve('A folder of Minime holds files that deployment did not put there.'),
      },
    }),
  ];
}

async function anyEnabled(probe: Probe, units: readonly string[]): Promise<boolean> {
  const answer = await probe.exec('systemctl', 'is-enabled', ...units);
  return answer.stdout.split('\n').some((state) => state === 'enabled');
}
