import { spawn } from 'node:child_process';
import { pipeline } from 'node:stream/promises';
import { diskOfCommand } from '../../../contract/backups/backupDisk.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { receiverCommand } from '../../../contract/vm/replicas.ts';
import { onlyMigration } from '../../adapters/linux/libvirt/migration/migrationGate.ts';
import { holdsBackupDisk } from '../../backup/targets/cluster-disk/holdsDisk.ts';
import { expectedFrom, takeExpected } from '../../cluster/run-files/expectedVms.ts';
import type { Host } from '../../host.ts';

/**
 * The exact command that libvirt sends to an SSH server with `proxy=native` for `qemu:///system` (seen with
 * libvirt 9.0 and 11.3, virNetClientSSHHelperCommand). The quotes are nested because libvirt escapes what
 * needs no escaping.
 */
const libvirtCommand = "sh -c 'virt-ssh-helper 'qemu:///system''";

/** Connects its standard streams to the libvirt of this host, whichever daemons that consists of. */
const helper = ['virt-ssh-helper', 'qemu:///system'] as const;

type Gate = (source: AsyncIterable<Buffer>) => AsyncIterable<Buffer>;
/** Runs a program in place of this one, with its input filtered by `gate`. Resolves with the exit code. */
type RunBehind = (argv: readonly string[], gate: Gate) => Promise<number>;

/** Serves the repository on the backup disk with this name, the USB disk of `vault://NAME`, or its replicas, to another host until the input ends. */
export type ServeBackups = (what: string | { replicasOf: string }) => Promise<void>;

interface Answers {
  run?: RunBehind;
  /** Absent if this host keeps no backups for others. */
  serveBackups?: ServeBackups | undefined;
}

/**
 * Answers a command that `peer` sent over SSH. sshd puts it into SSH_ORIGINAL_COMMAND instead of running it;
 * a host that wants `dispatch` sends none. libvirt is accessible only while a VM of `peer` is expected here,
 * and only to migrate that VM, once. A backup disk is accessible only while this host holds it. Rejects with
 * `not-permitted`, or with `not-found` if another host holds the disk.
 */
export async function answerOriginalCommand(
  host: Host,
  peer: string,
  command: string,
  { run = runBehind, serveBackups }: Answers = {},
): Promise<number> {
  try {
    const disk = diskOfCommand(command);
    if (disk !== undefined && serveBackups !== undefined) {
      if (!(await holdsBackupDisk(host, disk))) throw notHeld(disk);
      host.log.info({ peer, disk }, 'serving a backup disk to another host');
      await serveBackups(disk);
      return 0;
    }
    const [, vault] = /^vmcl backup serve (vault:\/\/[a-z0-9-]{1,32})$/.exec(command) ?? [];
    if (vault !== undefined && serveBackups !== undefined) return await serveBackups(vault).then(() => 0);
    if (command === receiverCommand && serveBackups !== undefined)
      return await serveBackups({ replicasOf: peer }).then(() => 0);
    if (command !== libvirtCommand) throw refused(command);
    const expected = await expectedFrom(host, peer);
    if (expected.length === 0) throw refused(command, `No VM of ${peer} is expected here now.`);
    const admit = async ({ uuid, name }: { uuid: string; name: string }): Promise<boolean> => {
      const admitted = await takeExpected(host, peer, uuid);
      if (admitted) host.log.info({ peer, vm: name }, 'receiving a migrated VM');
      return admitted;
    };
    return await run(helper, (source) => onlyMigration(source, admit));
  } catch (error) {
    host.log.warn({ error, peer }, 'refused another host');
    throw error;
  }
}

const notHeld = (disk: string): MinimeError =>
  new MinimeError({ kind: 'not-found', message: `The backup disk ${disk} is not mounted on this host.` });

const refused = (command: string, why = ''): MinimeError =>
  new MinimeError({
    kind: 'not-permitted',
    message: 'This key is for asking vmcl dispatch, and for nothing else.',
    cause: `It was used to run: ${command.slice(0, 200)}. ${why}`.trimEnd(),
  });

const runBehind: RunBehind = async ([program = '', ...args], gate) => {
  const child = spawn(program, args, { cwd: '/', stdio: ['pipe', 'inherit', 'inherit'] });
  const ended = new Promise<number>((resolve, reject) => {
    child.once('error', (error) =>
      reject(
        new MinimeError({
          kind: 'unsupported',
          message: `${program} cannot be run on this host: ${error.message}`,
          remedy: 'Install the package that holds it (libvirt-daemon, or libvirt-client).',
        }),
      ),
    );
    child.once('close', (code) => resolve(code ?? 1));
  });
  const passedOn = pipeline(process.stdin, gate, child.stdin).catch((error: unknown) => {
    // If the program ended first, `ended` reports it.
    if (error instanceof MinimeError) throw error;
  });
  try {
    return await Promise.race([ended, passedOn.then(() => ended)]);
  } finally {
    child.kill();
  }
};
