import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import type { ZodType } from 'zod';
import { sharedDiskSchema } from '../../src/contract/backups/backupDisk.ts';
import { backupTaskSchema } from '../../src/contract/backups/backupStatus.ts';
import { bootReportSchema } from '../../src/contract/backups/backupWork.ts';
import { listingSchema, volumeSchema } from '../../src/contract/backups/pointFiles.ts';
import { failoverRecordSchema } from '../../src/contract/cluster/failover.ts';
import { notificationKinds, type WebhookForm } from '../../src/contract/cluster/notifications.ts';
import { hostStatusSchema, syncReportSchema } from '../../src/contract/host-api/hostState.ts';
import { printListing } from '../../src/host/api/cli/backup/filesCommand.ts';
import { exitCodes } from '../../src/host/api/cli/exitCodes.ts';
import { begunMessage, endedMessage, testMessage, webhookOf } from '../../src/host/cluster/notify/message.ts';
import { postOf } from '../../src/host/cluster/notify/webhookForms.ts';
import { csvExports } from './csvExports.ts';
import { effects } from './effects.ts';
import { FixtureFolder } from './fixtureFolder.ts';
import { recordings } from './formats/recording.ts';
import { helpOf, offeredBy } from './help.ts';
import { lost, lostFields } from './lost.ts';
import { Program } from './program.ts';
import { Release } from './release.ts';

const folder = mkdtempSync(join(tmpdir(), 'minime-offered-'));
let program: Program;
beforeAll(async () => {
  program = await Program.build(folder, Date.now());
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** Releases share most of their commands. */
const helps = new Map<string, Promise<string>>();
function helpNow(command: string): Promise<string> {
  const help = helps.get(command) ?? helpOf(program, command);
  helps.set(command, help);
  return help;
}

const schemas: Record<string, ZodType> = {
  status: hostStatusSchema,
  'status-healthy': hostStatusSchema,
  sync: syncReportSchema,
  'backup-cancel': backupTaskSchema,
  'backup-tasks': backupTaskSchema,
  'backup-test-boot': bootReportSchema,
  'backup-disks': sharedDiskSchema,
};

/** `test/lab/released.lab.test.ts` runs these commands on real hosts, and compares their output with all samples. */
const runInLab = [...recordings('host'), ...recordings('cluster')].flatMap(({ outputs }) =>
  Object.keys(outputs),
);
const listings: Record<string, string | undefined> = {
  'backup-files-volumes': undefined,
  'backup-files-folder': '/dev/vdb',
};

test.each(Object.entries(listings))('vmcl still prints all of %s.json', async (name, path) => {
  const samples = new FixtureFolder(join(import.meta.dirname, '0.1.0/json'));
  // Only libguestfs can look into a disk, so this stands for what it found.
  const files = {
    volumes: volumeSchema.array().parse(samples.json('backup-files-volumes.json').volumes),
    list: async () => listingSchema.parse(samples.json('backup-files-folder.json')),
  };
  const lines: string[] = [];
  await printListing(files as never, path, true, (line) => void lines.push(line));
  expect(lost(JSON.parse(lines.join('')), samples.json(`${name}.json`))).toEqual([]);
});

test.each([...new Set(Release.all().flatMap(({ facts }) => facts.namedInSources))])(
  '%s still has its effect',
  async (name) => {
    onTestFinished(() => void vi.unstubAllEnvs());
    expect(effects, 'Add a test of it to effects.ts').toHaveProperty([name]);
    await effects[name]?.(program);
  },
);

describe.each(Release.all())('what $version offered', (release) => {
  const { facts } = release;
  const history = 'host/var/lib/minime/history';
  const failover = () =>
    failoverRecordSchema.parse(
      release
        .names(history)
        .map((name) => release.json(`${history}/${name}`))
        .find(({ kind }) => kind === 'failover'),
    );

  test('its folder is complete', () => {
    expect(release.names('help')).toHaveLength(facts.helpTexts);
    expect(release.lines('json/commands.tsv')).toHaveLength(facts.jsonSamples);
    expect(release.lines('backup/restored.sha256')).toHaveLength(facts.restoredDisks);
  });

  test.each(release.names('help'))('flags, choices and arguments of %s', async (name) => {
    const { required, possible, ...then } = offeredBy(release.text(`help/${name}`));
    // Only the help of 0.1.0 had this name. There was no such command.
    const command = then.command === 'minime-web' ? 'minime' : then.command;
    const now = offeredBy(await helpNow(command));
    expect(lost(now, { ...then, command })).toEqual([]);
    expect(now.required).toBeLessThanOrEqual(required);
    expect(now.possible).toBeGreaterThanOrEqual(possible);
  });

  test('exit codes and kinds of notifications', () => {
    expect(lost(exitCodes, facts.exitCodes)).toEqual([]);
    expect(notificationKinds).toEqual(expect.arrayContaining(facts.webhookKinds));
  });

  // These commands need a cluster. The others run again in `commands.system.test.ts`.
  const samples = release
    .lines('json/commands.tsv')
    .map((line) => line.split('\t'))
    .flatMap(([name = '', how]) => (how === 'replay' ? [] : [name]));

  test.each(samples.filter((name) => name in schemas))('the contract still holds all of %s.json', (name) => {
    const stored = [release.json(`json/${name}.json`)].flat();
    const parsed = stored.map((one) => schemas[name]?.parse(one));
    expect(lost(parsed, stored)).toEqual([]);
  });

  test('the commands of the other JSON samples run again in the lab', () => {
    expect(
      samples.filter((name) => !(name in schemas || name in listings || runInLab.includes(name))),
    ).toEqual([]);
  });

  test.each([
    ['test', () => testMessage('n1')],
    ['failover-begun', () => begunMessage(failover())],
    ['failover-ended', () => endedMessage(failover())],
  ])('the webhook %s', (kind, message) => {
    const then = release.json<ReturnType<typeof webhookOf>>(`webhook/${kind}.json`);
    const now = webhookOf(message(), then);
    expect(lostFields(now, then)).toEqual([]);
    expect([now.format, now.kind, now.failover?.kind]).toEqual([then.format, kind, then.failover?.kind]);
  });

  test.each(release.names('webhook/forms'))('the form of webhooks in %s', (name) => {
    const sender = release.json<ReturnType<typeof webhookOf>>('webhook/test.json');
    const now = postOf(name.replace('.json', '') as WebhookForm, facts.webhookUrl, testMessage('n1'), sender);
    expect(lostFields(now, release.json(`webhook/forms/${name}`))).toEqual([]);
  });

  test('the columns of CSV exports', async () => {
    const columns = (text: string) => text.split('\r\n')[0]?.split(',');
    for (const [name, text] of Object.entries(await csvExports(failover())))
      expect(lost(columns(text), columns(release.text(`csv/${name}.csv`)))).toEqual([]);
  });
});
