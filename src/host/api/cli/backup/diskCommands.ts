import { randomUUID } from 'node:crypto';
import type { Command } from 'commander';
import { backupDiskNameSchema, formatDiskPlace } from '../../../../contract/backups/backupDisk.ts';
import type { SharedDisk } from '../../../../contract/console-api/calls/backupCalls.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { mustBeUnused } from '../../../../provision/unused.ts';
import { GiB } from '../../../../util/units.ts';
import {
  type FormattingHost,
  findDisks,
  notFree,
  notMounted,
  prepareDisk,
} from '../../../backup/targets/cluster-disk/prepareDisk.ts';
import { configOf, type Host } from '../../../host.ts';
import type { Runner } from '../../../ports/runner.ts';
import { adminHere } from '../admin.ts';
import type { Terminal } from '../context.ts';
import { exitCodes } from '../exitCodes.ts';
import { leaveRepository, placeInSettings } from './leaveRepository.ts';

interface Context {
  host: Host;
  runner: Runner;
  terminal: Terminal;
  finish: (exitCode: number) => void;
}

const listMs = 60_000;
/** Pacemaker mounts a disk within seconds. */
const mountMs = 60_000;
const lookMs = 500;

/** Commands for backup disks: one host at a time mounts such a disk, for the whole cluster. */
export function addBackupDiskCommands(backup: Command, { host, runner, terminal, finish }: Context): void {
  const print = (text: string): void => void terminal.output.write(`${text}\n`);
  // Other backup commands do not need these, and should not wait for them.
  const load = () => import('../../../backup/schedule/clusterDisks.ts');
  const disksOfAll = async () => {
    const hosts = await hostsOf(host, runner);
    const held = (await host.engine.state()).backupDisks;
    const disks = (await findDisks(hosts)).map((disk): SharedDisk => {
      const name = held.find(({ uuid }) => uuid === disk.uuid)?.name;
      return name === undefined ? disk : { ...disk, name };
    });
    return { hosts, disks, held };
  };

  backup
    .command('disks')
    .description(
      'disks that all hosts see and that can hold backups: empty ones, and those with Minime backups',
    )
    .option('--json', 'for programs')
    .action(async ({ json }: { json?: boolean }) => {
      const { disks } = await disksOfAll();
      const text = disks.length === 0 ? 'There is no such disk.' : disks.map(describe).join('\n');
      print(json === true ? JSON.stringify(disks) : text);
      finish(exitCodes.done);
    });

  backup
    .command('add-disk <name> <device>')
    .description(
      'make the repository disk://NAME on a disk of the cluster, which is formatted if it is empty',
    )
    .option('--yes', 'do it; without this it is only shown')
    .option('--json', 'for programs')
    .action(async (wanted: string, device: string, { yes, json }: { yes?: boolean; json?: boolean }) => {
      const { addBackupDisk, requireQuorum } = await load();
      await requireQuorum(host);
      const { hosts, disks, held } = await disksOfAll();
      const disk = disks.find((each) => each.device === device);
      if (disk === undefined) throw notFree(device);
      const name = disk.name ?? nameFrom(wanted);
      if (disk.name === undefined && held.some((other) => other.name === name)) throw nameTaken(name);
      const folder = formatDiskPlace(name);
      if (yes === true) {
        const pause = (ms: number): Promise<void> => host.clock.sleep(ms);
        const uuid = await prepareDisk(hosts, { device, uuid: randomUUID() }, pause);
        await addBackupDisk(host, { spec: { name, uuid }, by: await adminHere(host) });
        await untilMounted(host, name);
        await host.backupWork.do('look', { folder, make: true, onSystemDisk: false });
        await (await import('../../../history/note.ts')).allTold(host);
      }
      const text = yes === true ? `Made: ${folder}` : `${plan(disk, folder)} Do it with --yes.`;
      print(json === true ? JSON.stringify({ ...disk, name, folder, done: yes === true }) : text);
      finish(exitCodes.done);
    });

  backup
    .command('remove-disk <name>')
    .description('make the cluster release a backup disk; what is on it stays')
    .option('--yes', 'do it; without this it is only shown')
    .option('--json', 'for programs')
    .action(async (wanted: string, { yes, json }: { yes?: boolean; json?: boolean }) => {
      const name = nameFrom(wanted);
      const folder = formatDiskPlace(name);
      const disk = (await host.engine.state({ fresh: true })).backupDisks.find((each) => each.name === name);
      // An earlier attempt may have been cut short before it removed the repository from the settings.
      if (disk === undefined && (await placeInSettings(host, folder)) === undefined)
        throw new MinimeError({ kind: 'not-found', message: `This cluster has no backup disk ${name}.` });
      const { mustHaveNoReaders, removeBackupDisk } = await load();
      if ((disk?.on ?? null) === null) await mustHaveNoReaders(host, name);
      else await mustBeUnused(folder, () => host.backupWork.do('survey', { folder }));
      const remove = async (): Promise<void> =>
        await removeBackupDisk(host, { name, by: await adminHere(host) });
      await leaveRepository(host, folder, yes === true ? remove : undefined);
      const text =
        yes === true
          ? `Released: ${folder}`
          : `Would release ${folder}. Its restore points stay on it. Do it with --yes.`;
      print(json === true ? JSON.stringify({ name, folder, done: yes === true }) : text);
      finish(exitCodes.done);
    });
}

type Hosts = [FormattingHost, ...FormattingHost[]];

/** This host, which formats the disk, and all others of the cluster. */
async function hostsOf(host: Host, runner: Runner): Promise<Hosts> {
  const { nodeName, dispatch } = await configOf(host);
  const of = (name: string): FormattingHost => ({
    name,
    disks: (reread) =>
      host.peers.call(name, 'disk.list', reread === undefined ? {} : { reread }, { timeoutMs: listMs }),
    exec: (argv, options) => runner.run(argv, options),
  });
  const others = Object.keys(dispatch?.hosts ?? {}).filter((name) => name !== nodeName);
  return [of(nodeName), ...others.map(of)];
}

async function untilMounted(host: Host, name: string): Promise<void> {
  let failure: string | undefined;
  for (
    const end = host.clock.elapsed() + mountMs;
    host.clock.elapsed() < end;
    await host.clock.sleep(lookMs)
  ) {
    const { backupDisks } = await host.engine.state({ fresh: true });
    const disk = backupDisks.find((each) => each.name === name);
    if (disk !== undefined && disk.on !== null) return;
    failure = disk?.failure;
  }
  throw notMounted(name, failure);
}

function nameFrom(text: string): string {
  const name = backupDiskNameSchema.safeParse(text);
  if (name.success) return name.data;
  throw new MinimeError({
    kind: 'invalid-input',
    message: `${text} cannot be the name of a backup disk.`,
    remedy: name.error.issues[0]?.message ?? '',
  });
}

const nameTaken = (name: string): MinimeError =>
  new MinimeError({
    kind: 'conflict',
    message: `There is already a backup disk named ${name}.`,
    remedy: 'Choose another name. Nothing was changed.',
  });

const sizeOf = ({ size }: SharedDisk): string => `${(size / GiB).toFixed(1)} GiB`;

const describe = (disk: SharedDisk): string => {
  const use = disk.name === undefined ? '' : `, used as ${formatDiskPlace(disk.name)}`;
  return `${disk.device}  ${sizeOf(disk)}  ${disk.holds === 'nothing' ? 'empty' : 'holds backups'}${use}`;
};

const plan = (disk: SharedDisk, folder: string): string =>
  disk.holds === 'nothing'
    ? `Would format ${disk.device} (${sizeOf(disk)}), which erases it, and make the repository ${folder} there.`
    : `Would use the backups on ${disk.device} (${sizeOf(disk)}) as ${folder}. No other cluster may use that disk any more: two hosts that write to it destroy it.`;
