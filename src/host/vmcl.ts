import type { Command } from 'commander';
import { hostPaths } from '../contract/hostPaths.ts';
import {
  startDiskProcess,
  useDiskProcesses,
  useNvramProcesses,
} from './adapters/linux/disk-process/reach.ts';
import { KnownDefinitions } from './adapters/linux/libvirt/definitions/knownDefinitions.ts';
import { followTimeZone } from './adapters/linux/machine/followTimeZone.ts';
import { feedWatchdog } from './adapters/linux/machine/watchdog.ts';
import { backupCommand, emptyProgram, importCommand, runProgram } from './api/cli/runProgram.ts';
import type { Host } from './host.ts';
import { linuxHost, linuxVmware } from './linuxHost.ts';
import type { ClusterEngine } from './ports/clusterEngine.ts';
import { log } from './processLog.ts';
import { isAgent, runner } from './tools.ts';

/** The build inserts this from package.json. */
declare const VMCL_VERSION: string;

// QEMU and swtpm must be able to enter the folders that we create for them, whatever umask the admin's shell has.
process.umask(process.umask(0o077) & ~0o011);

/**
 * Does not leave the exit to the event loop: an access to dead storage would keep the process alive for ever.
 */
function finish(exitCode: number): void {
  if (process.stdout.writableLength === 0) process.exit(exitCode);
  for (const event of ['drain', 'error']) process.stdout.once(event, () => process.exit(exitCode));
}

/** For one access to a quorum disk. A shutdown has time, and a busy host may start the process of a disk late. */
const shutdownDiskLimitMs = 30_000;

const isShutdown = process.argv[2] === 'shutdown';
if (isAgent || isShutdown) {
  // While storage is dead, the agent must be able to end and to release its locks, and a host that shuts down must
  // still move or stop its VMs.
  useDiskProcesses(hostPaths.quorumDisks, startDiskProcess, isShutdown ? shutdownDiskLimitMs : undefined);
  // Both look after VMs, so an error in one task, such as an answer to a console, must not end them.
  process.on('unhandledRejection', (reason) =>
    log.error({ error: reason }, 'caught an unhandled error of a task'),
  );
}
if (isAgent) feedWatchdog(runner);
followTimeZone();
const nvram = isAgent ? useNvramProcesses(startDiskProcess) : undefined;
const known = new KnownDefinitions();
// An ESXi host that is slow or talks garbage must never delay a failover.
const vmware = linuxVmware(runner, isAgent);
const host = (engine?: ClusterEngine): Host =>
  linuxHost(VMCL_VERSION, log, runner, { nvram, known, engine, vmware });

const { stdin: input, stdout: output, stderr: error } = process;
const terminal = { input, output, error };
const mine = host();
const context = { host: mine, runner, terminal, finish };

/** Backups and the rest each take a tenth of a second to load, and Pacemaker waits for `vmcl disk`. */
const backups = () => import('./api/cli/backup/commands.ts');

async function run(): Promise<void> {
  const argv = process.argv.slice(2);
  const addBackups = async (program: Command): Promise<void> => {
    const backup = backupCommand(program);
    if (argv.includes('backup')) (await backups()).addBackupCommands(backup, context);
  };
  if (argv[0] === 'backup') {
    const program = emptyProgram(mine, terminal);
    await addBackups(program);
    await runProgram(program, argv, context);
    return;
  }
  const { runVmcl, addScreenCommand, addSelfTestCommand, carryCables } = await import('./linuxCommands.ts');
  await runVmcl(mine, argv, terminal, finish, {
    another: () => host(mine.engine),
    besideAgent: (signal) => carryCables(mine, runner, signal),
    serveBackups: async (disk) => (await backups()).serveBackupDisk(context, disk),
    addMore: async (program) => {
      await addBackups(program);
      if (argv.includes('import')) (await backups()).addImport(program, context);
      else importCommand(program);
      addScreenCommand(program, { ...context, clock: mine.clock });
      addSelfTestCommand(program, context);
    },
  });
}
void run();
