import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { Command } from 'commander';
import { authorizedLine } from '../../../../contract/backups/authorizedLine.ts';
import { formatMachinePlace, type MachinePlace } from '../../../../contract/backups/machinePlace.ts';
import { machineOf } from '../../../../contract/backups/repositoryPlace.ts';
import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { mustBeUnused } from '../../../../provision/unused.ts';
import { size } from '../../../../util/words.ts';
import { openRepository } from '../../../backup/targets/openRepository.ts';
import { addMachine, removeMachine } from '../../../backup/targets/remote/machines.ts';
import { sshKeysOf } from '../../../backup/targets/remote/sshKey.ts';
import { openFolder } from '../../../backup/targets/repository/folder/folderRepository.ts';
import { signingKeys } from '../../../backup/targets/repository/key.ts';
import { exitCodes } from '../exitCodes.ts';
import { answer, type BackupContext, type JsonFlag, jsonOption } from './context.ts';
import { leaveRepository, placeInSettings } from './leaveRepository.ts';

/** Commands for repositories on machines outside the cluster: one runs on that machine, one on the hosts. */
export function addRemoteCommands(backup: Command, context: BackupContext): void {
  const { platform, runner, terminal, finish } = context;
  backup
    .command('serve <folder>')
    .description('answer other hosts about the repository in this folder; run by sshd')
    .option('--vault', 'the folder is a vault: refuse to change anything before its date')
    .action(async (folder: string, { vault }: { vault?: true }) => {
      if (vault) {
        const { serveLockedFolder } = await import('../../../backup/targets/vault/stores/serveStore.ts');
        await serveLockedFolder(resolve(folder), terminal);
        return finish(exitCodes.done);
      }
      const { serveRepository } = await import('../../../backup/targets/remote/serveRepository.ts');
      await serveRepository(
        () => openFolder(platform.images, resolve(folder)),
        terminal.input,
        terminal.output,
      );
      finish(exitCodes.done);
    });

  backup
    .command('add-machine <place>')
    .description(
      'make the repository ssh://USER@MACHINE/FOLDER, or renew its program and key: logs in there once, with your password or key',
    )
    .option(...jsonOption)
    .action(async (text: string, flags: JsonFlag) => {
      const program = await readFile(process.argv[1] ?? '');
      const folder = await addMachine({ host: platform.host, runner }, machineOf(text), program);
      const repository = await openRepository(platform, folder);
      const { free, clones } = await repository.room();
      const lines = [
        `${repository.name}: ${size(free)} free.`,
        'This is its place for "vmcl backup settings", with the host key of that machine:',
        folder,
      ];
      answer(context, flags, { folder, id: repository.id, free, clones }, lines);
    });

  backup
    .command('remove-machine <place>')
    .description('take the key and the program of this site away from that machine; the restore points stay')
    .option('--yes', 'do it; without this it is only shown')
    .option(...jsonOption)
    .action(async (text: string, flags: JsonFlag & { yes?: boolean }) => {
      const place = machineOf(text);
      const done = flags.yes === true;
      const known = await placeInSettings(platform.host, formatMachinePlace(place));
      const folder = known ?? formatMachinePlace(place);
      await (await import('./vaultActions.ts')).mustBeNoVault(platform.host, folder);
      await mustBeUnused(folder, async () => {
        // A vault knows none of the calls of a repository, and no VM runs from it.
        const repository = await openRepository(platform, folder).catch((error: unknown) =>
          known === undefined && toErrorInfo(error).kind === 'protocol-mismatch'
            ? undefined
            : Promise.reject(error),
        );
        return { users: (await repository?.uses()) ?? [] };
      });
      const remove = async (): Promise<void> => {
        const hadKey = await removeMachine({ host: platform.host, runner }, place);
        // If it is in the settings, an earlier attempt was cut short.
        if (!hadKey && known === undefined) throw noKeyThere(place);
      };
      await leaveRepository(platform.host, folder, done ? remove : undefined);
      const said = done
        ? `This site has no access to ${place.folder} on ${place.machine} any more.`
        : `This site would lose its access to ${place.folder} on ${place.machine}. Do it with --yes.`;
      answer(context, flags, { done }, said);
    });

  backup
    .command('ssh-key <place>')
    .description(
      'print the line for ~/.ssh/authorized_keys of ssh://USER@MACHINE/FOLDER that lets this site use the repository there, and nothing else',
    )
    .option('--program <path>', 'where vmcl.cjs is on that machine', '.minime/vmcl.cjs')
    .option('--vault', 'the folder is a vault')
    .option('--ecdsa', 'print the ECDSA key, which is needed if that machine or any host is in FIPS mode')
    .option(...jsonOption)
    .action(
      async (
        text: string,
        { program, ecdsa, vault, ...flags }: JsonFlag & { program: string; ecdsa?: true; vault?: true },
      ) => {
        const place = machineOf(text);
        const [{ publicKey }] = sshKeysOf((await signingKeys(platform.host))[0], place, ecdsa);
        const line = authorizedLine({
          node: 'node',
          program,
          folder: place.folder,
          publicKey,
          isVault: vault === true,
        });
        answer(context, flags, { publicKey, line }, line);
      },
    );
}

const noKeyThere = (place: MachinePlace): MinimeError =>
  new MinimeError({
    kind: 'not-found',
    message: `${place.machine} has no key of this site for ${place.folder}, so none was revoked.`,
    cause: 'Each name and address of a machine has its own key.',
    remedy: 'Name the machine as it was added: see "vmcl backup settings".',
  });
