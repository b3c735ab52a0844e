import { join } from 'node:path';
import type { TestCore } from '../../../electron/console/testing/testCore.ts';
import { embeddedBucket } from '../../../src/contract/console-api/embedded.ts';
import { uuidOf } from '../../../src/embedded/description.ts';
import { startConsole } from '../embeddedConsole.ts';
import { localShownBy } from '../vmware/shown.ts';
import { packSite, put } from './output.ts';
import { backUp, keeper, until } from './vmwareRun.ts';

/** Saves a site without shared storage. esxi-1 is dead, so no later pass renews the replicas of its VMs. */
export async function saveLocalSite(dataFolder: string, hostProgram: string, to: string): Promise<void> {
  console.log('Running a site with replicas and a vault.');
  const core = await startConsole(dataFolder, hostProgram);
  try {
    await core.call('embedded.start', { hosts: 3, vms: 3, speed: 5, esxi: true, sharesNothing: true });
    const { cluster } = await until(core, 'the probes', ({ vmware }) =>
      vmware?.settings.hosts.every(({ probe }) => probe !== undefined),
    );
    const clusterId = cluster?.id ?? '';
    await core.call('vmware.protect', { clusterId, hosts: ['esxi-1', 'esxi-2'] });
    await backUp(core, clusterId);
    await fillVault(core, clusterId);
    const wish = { intervalS: 300, mostLossS: 86_400 };
    await core.call('replica.set', {
      clusterId,
      node: keeper,
      vms: {},
      vmware: {
        [uuidOf('crm')]: { ...wish, name: 'crm', peer: 'esxi-2' },
        [uuidOf('intranet')]: {
          ...wish,
          name: 'intranet',
          peer: 'embedded-2',
          folder: '/var/lib/libvirt/images',
        },
      },
    });
    await until(core, 'the replicas', ({ replicas }) =>
      ['db', 'crm', 'intranet'].every((vm) =>
        replicas?.sent.some(({ name, lossS }) => name === vm && lossS !== undefined),
      ),
    );
    await core.call('embedded.act', {
      action: { kind: 'esxi', host: 'esxi-1', part: 'power', works: false },
    });
    const sections = await until(core, 'the loss', ({ history }) =>
      history?.failovers.some(({ ofVmware, ended }) => ofVmware === true && ended !== undefined),
    );
    put(to, 'site/shown.json', localShownBy(sections));
  } finally {
    await core.stop();
  }
  packSite(dataFolder, join(to, 'site/data.tar.gz'));
}

async function fillVault(core: TestCore, clusterId: string): Promise<void> {
  const { key } = await core.call('vault.newSheet', { address: embeddedBucket.address });
  await core.call('vault.set', {
    clusterId,
    name: 'far',
    store: embeddedBucket,
    sheetKey: key,
    save: true,
    job: {
      name: 'Away',
      from: 'Main',
      repository: 'far',
      limit: 0,
      verify: 'blocks',
      vms: { kind: 'only', vms: [uuidOf('db')] },
      schedule: { days: [3], times: ['04:00'] },
      retention: { last: 3, days: 7, weeks: 4, months: 0, years: 0 },
    },
  });
  await until(core, 'the copy', ({ backups }) => backups?.vms.some(({ last }) => last?.seal !== undefined));
}
