// Makes the folder of this version in test/released: npm run release:fixtures

import { cpSync, existsSync, mkdtempSync, realpathSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openPassphraseSecrets } from '../../../electron/console/secrets/passphraseSecrets.ts';
import { version } from '../../../package.json' with { type: 'json' };
import { buildHostProgram } from '../../../scripts/build/hostProgram.ts';
import { notificationKinds, webhookForms } from '../../../src/contract/cluster/notifications.ts';
import { compareVersions } from '../../../src/contract/version.ts';
import { exitCodes } from '../../../src/host/api/cli/exitCodes.ts';
import {
  begunMessage,
  endedMessage,
  testMessage,
  webhookOf,
} from '../../../src/host/cluster/notify/message.ts';
import { postOf } from '../../../src/host/cluster/notify/webhookForms.ts';
import { csvExports } from '../csvExports.ts';
import { Program } from '../program.ts';
import { type Facts, Release } from '../release.ts';
import { addedVariables } from './added.ts';
import { copyClusterFiles } from './clusterFiles.ts';
import { saveHelp, saveReplays, saveRepository } from './commands.ts';
import { runEmbedded, webhookUrl } from './embeddedRun.ts';
import { saveLocalSite } from './localSite.ts';
import { put } from './output.ts';
import { saveVmware } from './vmwareFiles.ts';
import { saveWorkstation } from './workstationFiles.ts';

const passphrase = 'throw-away';
const secrets = { 'password:root@n1.invalid:22': 'throw-away too' };

/** `work` is for everything that is not kept. */
async function make(before: Release, work: string, to: string): Promise<void> {
  console.log('Deploying the embedded cluster, and cutting the power of a host.');
  const dataFolder = join(work, 'data');
  await buildHostProgram(join(work, 'deployed.cjs'));
  const { cluster, failover, owner, sections } = await runEmbedded(dataFolder, join(work, 'deployed.cjs'));
  const at = Math.ceil(failover.times.ended ?? 0);
  const quorumDisks = copyClusterFiles(dataFolder, owner, to);
  const { storage } = await openPassphraseSecrets(
    join(to, 'console/secrets.json'),
    async () => passphrase,
    at,
  );
  for (const [name, secret] of Object.entries(secrets)) await storage.set(name, secret);
  for (const message of [testMessage(owner), begunMessage(failover), endedMessage(failover)])
    put(to, `webhook/${message.kind}.json`, webhookOf(message, { host: owner, cluster, at }));
  for (const form of webhookForms)
    put(
      to,
      `webhook/forms/${form}.json`,
      postOf(form, webhookUrl, testMessage(owner), { host: owner, cluster, at }),
    );
  for (const [name, text] of Object.entries(await csvExports(failover))) put(to, `csv/${name}.csv`, text);

  console.log('Running vmcl on these files.');
  for (const name of ['host', 'cib']) cpSync(join(to, name), join(work, name), { recursive: true });
  const vmcl = await Program.build(work, at);
  vmcl.addTools();
  await saveRepository(vmcl, before, work, to);
  // There is no libvirt and no Corosync, so some sections fail. The embedded host had all of them.
  const { sections: stored } = await vmcl.json<{ sections: Record<string, unknown> }>(
    ['status'],
    exitCodes.partly,
  );
  const { policy, backups, history, trials } = stored;
  put(to, 'json/status.json', {
    at,
    sections: { ...sections, policy, backups, history, trials },
    errors: [],
  });
  const commands = [...(await saveReplays(vmcl, before, work, to)), 'status\tstored\t0\tstatus'];
  put(to, 'json/commands.tsv', `${commands.join('\n')}\n`);

  const facts: Facts = {
    ...{ at, passphrase, secrets, webhookUrl, exitCodes, quorumDisks },
    webhookKinds: [...notificationKinds],
    autostart: (await vmcl.run('autostart', 'list')).stdout.trim().split('\n'),
    restoredDisks: before.facts.restoredDisks,
    jsonSamples: commands.length,
    helpTexts: await saveHelp(vmcl, before, to),
    namedInSources: [...new Set([...before.facts.namedInSources, ...addedVariables])],
  };
  put(to, 'facts.json', facts);

  await saveVmware(join(work, 'vmware'), join(work, 'deployed.cjs'), join(to, 'vmware'));
  await saveLocalSite(join(work, 'local'), join(work, 'deployed.cjs'), join(to, 'local'));
  await saveWorkstation(join(work, 'workstation'), join(to, 'workstation'));
}

const folder = join(import.meta.dirname, '..', version);
const before = Release.all().sort((a, b) => compareVersions(b.version, a.version))[0];
if (before === undefined || existsSync(folder)) {
  console.error(`${folder} exists, and is never made again. Raise the version in package.json first.`);
  process.exit(1);
}
const work = realpathSync(mkdtempSync(join(tmpdir(), 'minime-fixtures-')));
const unfinished = `${folder}.unfinished`;
rmSync(unfinished, { recursive: true, force: true });
try {
  await make(before, work, unfinished);
  renameSync(unfinished, folder);
  console.log(
    `Made ${folder}. Now run: npm run release:samples -- ${version} && npx vitest run test/released`,
  );
} finally {
  for (const path of [work, unfinished]) rmSync(path, { recursive: true, force: true });
}
// Embedded hosts expect to end with their process, and may have left timers in this one.
process.exit(0);
