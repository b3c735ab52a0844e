import type { Command } from 'commander';
import { sectionNames } from '../../../contract/host-api/hostState.ts';
import { printable } from '../../../contract/printable.ts';
import { shutDownHost } from '../../actions/shutdown/shutdown.ts';
import { commandAgent } from '../../adapters/linux/machine/agentSocket.ts';
import { readHealth } from '../../agent/health/readHealth.ts';
import { regularSync } from '../../agent/regularSync.ts';
import { noteEvent } from '../../cluster/history/note.ts';
import { allSent } from '../../cluster/notify/send.ts';
import { diskOf } from '../../cluster/quorum-disk/ownDisk.ts';
import { rememberedAutostart } from '../../copies/rememberedAutostart.ts';
import type { Host } from '../../host.ts';
import {
  endAutostart,
  giveBackAutostart,
  leaveAutostartToHypervisor,
} from '../../protection/sync/autostart.ts';
import { acceptDisk } from '../../protection/sync/run-record/noteDisk.ts';
import { serve } from '../consoles/consoleServer.ts';
import { decideVmAnywhere } from '../decideVm.ts';
import { statusReader } from '../healthStatus.ts';
import { isUnread } from '../monitoring/pluginOutput.ts';
import { askPeers } from '../peers/askPeers.ts';
import { answerOriginalCommand, type ServeBackups } from '../peers/originalCommand.ts';
import { dispatch } from '../peers/peerServer.ts';
import { runAgent } from '../runAgent.ts';
import { sectionReaders } from '../sectionReaders.ts';
import { readStatus } from '../status.ts';
import { adminHere } from './admin.ts';
import type { Terminal } from './context.ts';
import { addCopiesCommands } from './copies.ts';
import { exitCodes } from './exitCodes.ts';
import { addFencing } from './fencing.ts';
import { addCheck, addMetrics } from './monitoring.ts';
import { addPauseCommands, addSiteCommands } from './pause.ts';
import { addRemovalSteps } from './removalSteps.ts';
import { addReplicaCommands } from './replicas.ts';
import { emptyProgram } from './runProgram.ts';
import { addMaintenanceCommands } from './scripts/maintenance.ts';
import { addPolicyCommands } from './scripts/policy.ts';
import { addVmCommands } from './scripts/vms.ts';
import { statusText } from './statusText.ts';
import { untilStopped } from './untilStopped.ts';
import { addUpdateCommands } from './update.ts';
import { addVmwareCommands } from './vmware.ts';

export interface ProgramOptions {
  /** Creates a second instance of the same host, for `runAgent`, which queries it in two ways. */
  another?: () => Host;
  serveBackups?: ServeBackups;
  /** Runs beside the agent until `signal` is aborted. Never rejects. */
  besideAgent?: (signal: AbortSignal) => Promise<void>;
}

/** The command line. Calls `finish` with the exit code. The caller reports thrown errors. */
export function vmclProgram(
  host: Host,
  finish: (exitCode: number) => void,
  terminal: Terminal,
  { another = () => host, serveBackups, besideAgent }: ProgramOptions = {},
): Command {
  const { input, output } = terminal;
  const print = (text: string): void => void output.write(`${text}\n`);
  const program = emptyProgram(host, terminal);

  program
    .command('status')
    .description('the state of this host and its VMs, and all problems')
    .option('--json', 'all of it, for programs')
    .option('--problems', 'with --json: ask the other hosts, and add their problems')
    .action(async ({ json = false, problems = false }: { json?: boolean; problems?: boolean }) => {
      const read = statusReader(host);
      const judged =
        json && !problems
          ? undefined
          : await readHealth(host, { read: json ? () => read(sectionNames) : read });
      const status = judged?.status ?? (await readStatus(host, sectionReaders(host)));
      print(
        json || judged === undefined
          ? JSON.stringify({ ...status, problems: judged?.problems })
          : statusText(judged),
      );
      finish(status.errors.some(isUnread) ? exitCodes.partly : exitCodes.done);
    });

  addMetrics(program, host, finish, terminal);
  addCheck(program, host, finish, terminal);

  program
    .command('serve')
    .description('answer the console on standard input and output')
    .option('--read-only', 'refuse everything that could change something')
    .action(async ({ readOnly: isReadOnly = false }: { readOnly?: boolean }) => {
      await serve(host, input, output, { isReadOnly });
      await allSent();
      finish(exitCodes.done);
    });

  program
    .command('dispatch')
    .description('answer another host of the cluster on standard input and output; run by sshd')
    .requiredOption('--peer <host>', 'the host whose key was used')
    .action(async ({ peer }: { peer: string }) => {
      const { SSH_ORIGINAL_COMMAND: command } = process.env;
      if (command !== undefined) {
        finish(await answerOriginalCommand(host, peer, command, { serveBackups }));
        return;
      }
      await dispatch(host, peer, input, output, { withoutAgent: true });
      finish(exitCodes.done);
    });

  program
    .command('peers')
    .description('ask the other hosts of the cluster whether they answer')
    .option('--json', 'all of it, for programs')
    .action(async ({ json }: { json?: boolean }) => {
      const answers = await askPeers(host);
      const lines = answers.map(({ host: name, ok, milliseconds, error }) =>
        ok ? `${name}: answers after ${milliseconds} ms` : `${name}: ${error?.message} ${error?.cause ?? ''}`,
      );
      print(json === true ? JSON.stringify(answers) : lines.join('\n'));
      finish(answers.every(({ ok }) => ok) ? exitCodes.done : exitCodes.partly);
    });

  program
    .command('sync')
    .description("copy the definitions of this host's VMs to its quorum disk if they have changed")
    .option('--json', 'the report, for programs')
    .action(async ({ json }: { json?: boolean }) => {
      const report = await regularSync(host);
      const { written, unchanged, removed, problems } = report;
      print(
        json === true
          ? JSON.stringify(report)
          : `${written} written, ${unchanged} unchanged, ${removed} removed, ${problems.length} problems`,
      );
      const failed = problems.some(({ severity }) => severity === 'error');
      await allSent();
      finish(failed ? exitCodes.partly : exitCodes.done);
    });

  program
    .command('note <text>')
    .description('note in the history what was deployed or changed; run by the console')
    .option('--by <admin>', 'who did it')
    .action(async (text: string, { by }: { by?: string }) => {
      const { told } = await noteEvent(host, { kind: 'deployment', severity: 'info', text, by });
      await told;
      finish(exitCodes.done);
    });

  program
    .command('agent')
    .description('look after VMs and backups until it is stopped; run by systemd')
    .action(async () => {
      const die = (): void => finish(exitCodes.failed);
      await untilStopped((signal) => {
        void besideAgent?.(signal);
        return runAgent({ host, cachedHost: another() }, { signal, die });
      });
      finish(exitCodes.done);
    });

  program
    .command('shutdown')
    .description('handle the VMs of this host before it shuts down; run by systemd')
    .action(async () => {
      await commandAgent('leave').catch((error: unknown) => {
        host.log.warn({ error }, 'cannot confirm that the agent has stopped migrating VMs');
      });
      await shutDownHost(host);
      finish(exitCodes.done);
    });

  program
    .command('try-again <vm>')
    .description(
      'start a VM (name or uuid) that is down, even if hosts may have failed because of it; on any host',
    )
    .action(async (vm: string) => {
      await decideVmAnywhere(host, vm, 'try-again', await adminHere(host));
      finish(exitCodes.done);
    });

  program
    .command('leave-off <vm>')
    .description('stop trying to start a VM (name or uuid) that is down; on any host')
    .action(async (vm: string) => {
      await decideVmAnywhere(host, vm, 'leave-off', await adminHere(host));
      finish(exitCodes.done);
    });

  const autostart = program
    .command('autostart')
    .description('the VMs that vmcl starts when this host comes up, in place of libvirt');
  autostart
    .command('list')
    .description('their names')
    .action(async () => {
      for (const name of (await rememberedAutostart(host)).values()) print(name);
      finish(exitCodes.done);
    });
  autostart
    .command('forget <vm>')
    .description('do not start this VM (name or uuid) any more')
    .action(async (vm: string) => {
      finish((await endAutostart(host, vm)) ? exitCodes.done : exitCodes.notFound);
    });
  autostart
    .command('keep <vm>')
    .description(
      'leave it to libvirt to start this unprotected VM, which the cluster needs in order to start; after a restore elsewhere it then runs twice',
    )
    .option('--undo', 'let vmcl take its autostart over again')
    .action(async (vm: string, { undo }: { undo?: boolean }) => {
      await leaveAutostartToHypervisor(host, vm, undo !== true);
      finish(exitCodes.done);
    });
  autostart
    .command('restore')
    .description("give libvirt's autostart back for all of them, when this host leaves the cluster")
    .action(async () => {
      const { given, withheld } = await giveBackAutostart(host);
      for (const name of given) print(name);
      for (const line of withheld) terminal.error.write(`${printable(line)}\n`);
      finish(exitCodes.done);
    });

  addRemovalSteps(program, host, finish, print);

  addMaintenanceCommands(program, { host, terminal, finish });
  addVmCommands(program, { host, terminal, finish });
  addPolicyCommands(program, { host, terminal, finish });
  addFencing(program, host, finish, terminal);
  addPauseCommands(program, { host, terminal, finish });
  addSiteCommands(program, { host, terminal, finish });
  addUpdateCommands(program, { host, terminal, finish });
  addCopiesCommands(program, { host, terminal, finish });
  addReplicaCommands(program, { host, terminal, finish });
  addVmwareCommands(program, { host, terminal, finish });

  const disk = program.command('disk').description('the quorum disk of a host; used by the resource agent');
  disk
    .command('mount <host>')
    .description('mount it here, unless another host has it')
    .action(async (home: string) => {
      // An agent that is ending, or was too slow to answer, may still be mounting it.
      await host.exclusively(`mount-${home}`, () => host.quorumDisks.mount(home));
      finish(exitCodes.done);
    });
  disk
    .command('umount <host>')
    .description('unmount it')
    .action(async (home: string) => {
      await host.quorumDisks.unmount(home);
      finish(exitCodes.done);
    });
  disk
    .command('check <host>')
    .description('succeed if it is mounted here, is the right one, and can be written')
    .action(async (home: string) => {
      await host.quorumDisks.check(home);
      finish(exitCodes.done);
    });

  disk
    .command('accept <host>')
    .description('start its VMs from the old state that its quorum disk holds, as after a restored snapshot')
    .action(async (home: string) => {
      const mounted = await diskOf(host, home);
      const accepted = mounted !== undefined && (await acceptDisk(host, mounted));
      if (!accepted) print(`No quorum disk of ${home} with a run record is mounted here.`);
      finish(accepted ? exitCodes.done : exitCodes.notFound);
    });

  program
    .command('version')
    .description('print the version')
    .action(() => {
      print(host.version);
      finish(exitCodes.done);
    });
  return program;
}
