import type { Command } from 'commander';
import { z } from 'zod';
import { type BackupSettings, backupSettingsSchema } from '../../../../contract/backups/backup.ts';
import { isChosen } from '../../../../contract/backups/chosenVms.ts';
import { shownPlace } from '../../../../contract/backups/machinePlace.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { limits } from '../../../../contract/limits.ts';
import { readBackupSettings, setBackupSettings, tooNew } from '../../../backup/schedule/settings.ts';
import { allTold } from '../../../cluster/history/note.ts';
import { keptVms } from '../../../cluster/vmware-access/keptVms.ts';
import { clusterHosts, type Host, nodeNameOf } from '../../../host.ts';
import { adminHere } from '../admin.ts';
import { readInput, readTypedJson } from '../typedJson.ts';
import { answer, type HostContext, type JsonFlag, jsonOption } from './context.ts';

const remedy = 'Edit the output of "vmcl backup settings --json".';

const editSchema = z.object({
  /** That of the settings which were edited. */
  revision: z.number().int().nonnegative(),
  settings: backupSettingsSchema,
});

/** `vmcl backup settings`: the jobs and repositories that the console shows under Backups. */
export function addBackupSettings(backup: Command, context: HostContext): void {
  const { host, terminal } = context;
  backup
    .command('settings')
    .description('the backup jobs and repositories')
    .option('--set', 'replace them with what is on standard input: the output of --json, edited')
    .option(...jsonOption)
    .action(async (flags: JsonFlag & { set?: boolean }) => {
      if (flags.set === true) {
        const { settings, revision } = readEdit(
          await readInput(terminal.input, limits.backupSettingsInput, remedy),
        );
        await setBackupSettings(host, settings, { revision, by: await adminHere(host) });
        // Otherwise the agent notices it within a minute, as those of other hosts do.
        await host.agent.lookAtBackups().catch(() => undefined);
        await allTold(host);
        for (const name of await idleJobs(host, settings))
          terminal.error.write(
            `warning: The job ${name} chooses no VM that runs at this site or is on this host.\n`,
          );
      }
      const { revision, settings, unreadable } = await readBackupSettings(host);
      if (unreadable) throw tooNew();
      answer(context, flags, { revision, settings }, describe(settings));
    });
}

function readEdit(edited: Buffer): z.infer<typeof editSchema> {
  const read = readTypedJson(edited, editSchema);
  if ('value' in read) return read.value;
  throw new MinimeError({
    kind: 'invalid-input',
    message: 'These are no backup settings. Nothing was changed.',
    cause: read.problem,
    remedy,
  });
}

/** Names of the jobs that choose none of the VMs that this host can find. */
async function idleJobs(host: Host, { jobs }: BackupSettings): Promise<string[]> {
  const { hosts = [] } = (await clusterHosts(host)) ?? {};
  const self = await nodeNameOf(host);
  const surveys = hosts
    .filter((name) => name !== self)
    .map((name) => host.peers.call(name, 'survey', {}, { timeoutMs: 5000 }).then(({ running }) => running));
  const vms = (await Promise.allSettled([host.hypervisor.vms(), keptVms(host), ...surveys])).flatMap(
    (each) => (each.status === 'fulfilled' ? [...each.value] : []),
  );
  return jobs
    .filter((job) => job.vms.kind !== 'all' && !vms.some((vm) => isChosen(job.vms, vm)))
    .map(({ name }) => name);
}

function describe({ repositories, jobs, perHost }: BackupSettings): string {
  if (repositories.length === 0) return 'Backups are not set up.';
  return [
    ...repositories.map(({ name, folder }) => `repository ${name}: ${shownPlace(folder)}`),
    ...jobs.map(
      ({ name, repository, schedule: { days, times } }) =>
        `job ${name}: to ${repository}, on ${days.length} of 7 days, at ${times.join(', ')}`,
    ),
    ...(perHost === undefined ? [] : [`backups at a time on each host: ${perHost}`]),
  ].join('\n');
}
