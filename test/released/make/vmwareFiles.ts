import { createHash } from 'node:crypto';
import { cpSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { version } from '../../../package.json' with { type: 'json' };
import type { HostView } from '../../../src/contract/console-api/consoleApi.ts';
import { uuidOf } from '../../../src/embedded/description.ts';
import { accountOf } from '../../../src/host/adapters/vmware/ssh/credentials.ts';
import { metricsOf } from '../../../src/host/api/monitoring/metrics.ts';
import { judgedAlone } from '../../../src/host/api/monitoring/testing/statuses.ts';
import type { Host } from '../../../src/host/host.ts';
import { giveCommand } from '../../../src/host/vmware/failover/commands.ts';
import { FixtureFolder } from '../fixtureFolder.ts';
import { Program } from '../program.ts';
import { shownBy } from '../vmware/shown.ts';
import {
  configFile,
  SingleHost,
  stateFolder,
  type VmwareFacts,
  VmwareFixture,
} from '../vmware/vmwareFixture.ts';
import { addedCommands } from './added.ts';
import { clusterIn, copyHostConfig, writeCib } from './clusterFiles.ts';
import { packSite, put } from './output.ts';
import { keeper, notificationSecrets, runSingleHost, runVmware } from './vmwareRun.ts';

const copy = (from: string, to: string): void => cpSync(from, to, { recursive: true });

/** Makes a `VmwareFixture` in `to`. `work` is for everything that is not kept. */
export async function saveVmware(work: string, hostProgram: string, to: string): Promise<void> {
  const before = VmwareFixture.all().sort((a, b) => b.facts.at - a.facts.at)[0];
  if (before === undefined) throw new Error('There is no earlier fixture to take the commands from.');
  const made = new VmwareFixture(to);
  console.log('Setting up a single host.');
  await runSingleHost(join(work, 'alone'), hostProgram);
  copyHostConfig(clusterIn(join(work, 'alone')), keeper, made.path('single'));

  console.log('Running a site with ESXi hosts.');
  const data = join(work, 'data');
  const sections = await runVmware(data, hostProgram);
  const at = Math.ceil(new FixtureFolder(data).json<{ clock: number }>('embedded/ports.json').clock);
  put(to, 'site/shown.json', shownBy(sections));
  packSite(data, made.path('site/data.tar.gz'));

  console.log('Running vmcl on its settings.');
  await shrink(clusterIn(data), sections, join(work, 'member'), made);
  await leaveOrders(made, at);
  copy(before.path('single/import'), made.path('single/import'));
  const commands = new Set([...before.lines('single/commands.tsv'), ...addedCommands]);
  put(to, 'single/commands.tsv', `${[...commands].join('\n')}\n`);
  const boardInput = await saveOutput(made, at);
  const hostKey = sections.vmware?.settings.hosts[0]?.hostKey ?? '';
  const metrics = metricsOf(judgedAlone({ at, sections, errors: [] }, sections.system?.nodeName));
  const facts: VmwareFacts = {
    release: version,
    at,
    metricNames: [...new Set(metrics.match(/^minime_\w+/gm))],
    metricLabels: [...new Set(metrics.match(/\w+(?==")/g))],
    boardInput,
    notificationSecrets,
    esxiAccount: { ...accountOf(made.login, { hostKey }), hostKey },
  };
  put(to, 'facts.json', facts);
}

/** Gives the single host the identity and the files of the keeper, as if the cluster had shrunk to it. */
async function shrink(
  cluster: string,
  sections: HostView['sections'],
  work: string,
  made: VmwareFixture,
): Promise<void> {
  const { id: clusterId, name: clusterName } = sections.cluster ?? {};
  put(made.folder, configFile, { ...made.json(configFile), clusterId, clusterName });
  // As embedded hosts derive it.
  const key = createHash('sha256').update(`embedded ${clusterName}`).digest('hex');
  put(made.folder, 'single/host/etc/minime/cluster.key', `${key}\n`);
  copy(join(cluster, 'hosts', keeper, 'state'), made.path(stateFolder));
  copy(join(cluster, 'hosts', keeper, 'history'), made.path(stateFolder, 'history'));
  copy(join(cluster, 'quorum-disks', keeper, 'vmware'), made.path(stateFolder, 'vmware'));

  writeCib(cluster, work);
  const member = await Program.build(work, Date.now());
  member.addTools();
  const { code, stderr } = await member.run('keep-settings');
  if (code !== 0) throw new Error(`vmcl keep-settings has failed: ${stderr}`);
  copy(join(work, 'host/var/lib/minime/documents'), made.path(stateFolder, 'documents'));
}

/** A running keeper removes each order at once, so these are given while there is none. */
async function leaveOrders({ engine }: VmwareFixture, at: number): Promise<void> {
  const host = { engine, clock: { now: () => at } } as Host;
  for (const kind of ['leave-off', 'try-again'] as const)
    await giveCommand(host, { kind, uuids: [uuidOf('phones')] });
  for (const kind of ['drill', 'off'] as const) await giveCommand(host, { kind, host: 'esxi-2' });
}

/** Resolves with the input of the fence agent. */
async function saveOutput(made: VmwareFixture, at: number): Promise<string[]> {
  const host = await SingleHost.open(made, at);
  const { files } = host;
  try {
    for (const { args, code, output } of made.commands) put(made.folder, output, await host.vmcl(args, code));
    let sums = '';
    for (const uuid of ['accounting', 'crm', 'db'].map(uuidOf)) {
      const point = files.names(`single/backup/${uuid}`).findLast((name) => /^\d/.test(name)) ?? '';
      sums += `${await host.restoredSum(uuid, point)}  ${uuid}/${point}\n`;
    }
    put(made.folder, 'single/restored.sha256', sums);

    mkdirSync(files.path('single/host/var/lib/metrics'));
    await host.vmcl('metrics --textfile ROOT/host/var/lib/metrics');
    const setting = `${stateFolder}/metrics.json`;
    put(made.folder, setting, files.text(setting).replace(files.path('single/host'), ''));
    await host.vmcl('vmware board esxi-1');
    return files.lines('single/board.txt');
  } finally {
    files.discard();
  }
}
