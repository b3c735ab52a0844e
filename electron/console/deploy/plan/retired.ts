import { askAdminAgent } from '../../../../src/contract/cluster/fencingTime.ts';
import type { Manifest } from '../../../../src/contract/host-api/manifest.ts';
import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import type { Node } from '../context.ts';
import { families } from '../distributions/families.ts';
import { testPath } from '../facts/answers.ts';
import type { Probe } from '../facts/probe.ts';
import { UNIT_FOLDER } from '../hostFiles.ts';
import { commandStep, type Step } from './step.ts';

/** What an earlier release or other choices have installed on a host, and is no longer needed. */
export type Retired = Pick<Manifest, 'files' | 'units'>;

/** The parts of the engine that only some ways of fencing, or a witness, need. */
const optionalFiles = [
  `/usr/sbin/${askAdminAgent}`,
  ...Object.values(families).map(({ sbdConfig }) => sbdConfig),
];
export const optionalUnits = ['sbd.service', 'corosync-qdevice.service'];

/** Besides those, only Minime's own: a manifest also lists Corosync's files. Never what hosts have stored. */
const isOwnFile = (path: string): boolean =>
  optionalFiles.includes(path) ||
  (/^\/(etc|usr)(\/[\w@-][\w@.-]*)+$/.test(path) && /\/(\d+-)?minime\b/.test(path));
const isOwnUnit = (name: string): boolean => optionalUnits.includes(name) || /^minime-[\w@.-]+$/.test(name);

export function retiredOf(before: Manifest | undefined, now: Retired): Retired {
  const paths = new Set(now.files.map(({ path }) => path));
  return {
    files: before?.files.filter(({ path }) => isOwnFile(path) && !paths.has(path)) ?? [],
    units: before?.units.filter((unit) => isOwnUnit(unit) && !now.units.includes(unit)) ?? [],
  };
}

/** Before the new units start, which may do the same work. */
export function retiredUnitSteps(node: Node, { units }: Retired): Step[] {
  return units.map((unit) =>
    commandStep(node, 'program', `retired-unit/${unit}`, `Stop ${unit}, which is no longer needed`, {
      // SBD has stopped with Corosync, and refuses to be stopped by name.
      argv: ['systemctl', 'disable', ...(unit === 'sbd.service' ? [] : ['--now']), unit],
      done: async (probe) =>
        (await probe.exec('systemctl', 'is-active', '--quiet', unit)).code !== 0 &&
        (await probe.exec('systemctl', 'is-enabled', unit)).stdout.trim() !== 'enabled',
    }),
  );
}

/** Last of all: until then, the old program or Pacemaker's old configuration may need these files. */
export function retiredFileSteps(node: Node, { files }: Retired): Step[] {
  const paths = files.map(({ path }) => path);
  if (paths.length === 0) return [];
  const areGone = async (probe: Probe): Promise<boolean> =>
    (await Promise.all(paths.map((path) => testPath(probe, '-e', path)))).every((isThere) => !isThere);
  const remove = commandStep(node, 'program', 'retired-files', 'Delete the files that are no longer needed', {
    argv: ['rm', '--force', '--', ...paths],
    done: areGone,
  });
  const reload = commandStep(node, 'program', 'retired-files-reload', 'Have systemd forget their units', {
    argv: ['systemctl', 'daemon-reload'],
    done: async () => false,
    verify: false,
  });
  return paths.some((path) => path.startsWith(`${UNIT_FOLDER}/`)) ? [remove, reload] : [remove];
}

/** These steps, and the last writing of the manifest, which then no longer lists the files. */
export const isRemovalOfFiles = ({ id, node }: Step): boolean =>
  id.startsWith(`${node.name}/program/retired-files`) || id === `${node.name}/program${hostPaths.manifest}`;
