import type { TestCore } from '../../../electron/console/testing/testCore.ts';
import type { HostView } from '../../../src/contract/console-api/consoleApi.ts';
import { uuidOf } from '../../../src/embedded/description.ts';
import { seen, startConsole } from '../embeddedConsole.ts';
import { keeperIn } from '../vmware/shown.ts';

type Sections = HostView['sections'];

export const keeper = 'embedded-1';
/** Embedded hosts send nothing. */
export const notificationSecrets = {
  smtp: { password: 'throw-away-smtp' },
  webhook: { url: 'https://push.invalid/throw-away-topic' },
  ping: { url: 'https://monitor.invalid/throw-away-ping' },
};
const board = {
  agent: 'fence_ipmilan',
  address: 'esxi-1-board.invalid',
  user: 'admin',
  password: 'admin',
  options: { lanplus: '1' },
};
const repository = 'Main';

/** Sets up a bare embedded host as a single host, and leaves all files in `dataFolder`. */
export async function runSingleHost(dataFolder: string, hostProgram: string): Promise<void> {
  const core = await startConsole(dataFolder, hostProgram);
  try {
    await core.call('embedded.start', { hosts: 3, speed: 10, bare: true });
    const { entry } = await seen(core, 'a bare host', ({ hosts }) =>
      hosts.find((host) => host.entry.address === keeper && host.connection.state === 'bare'),
    );
    await core.call('deploy.alone', { hostId: entry.id });
    // That step would wait in vain: a bare embedded host starts its agent only in a cluster. All files are written by then.
    await seen(core, 'the last step', ({ operations }) =>
      operations[0]?.steps.find(
        ({ title, state }) => title.startsWith('See that the agent') && state === 'running',
      ),
    );
  } finally {
    await core.stop();
  }
}

/** Backs up, moves and fails over VMs of embedded ESXi hosts. Resolves with what the keeper reported at the end. */
export async function runVmware(dataFolder: string, hostProgram: string): Promise<Sections> {
  const core = await startConsole(dataFolder, hostProgram);
  try {
    await core.call('embedded.start', { hosts: 3, vms: 3, speed: 5, esxi: true });
    const { cluster } = await until(core, 'the probes', ({ vmware }) =>
      vmware?.settings.hosts.every(({ probe }) => probe?.steps.every(({ result }) => result === 'passed')),
    );
    const clusterId = cluster?.id ?? '';
    await setNotifications(core, clusterId);
    await core.call('vmware.protect', {
      clusterId,
      hosts: ['esxi-1', 'esxi-2'],
      boards: { 'esxi-1': board },
    });
    await backUp(core, clusterId);

    const target = { to: keeper, folder: '/shared/images', repository };
    await core.call('vmware.toKvm', { clusterId, uuids: [uuidOf('accounting')], target });
    await core.call('vmware.move', {
      clusterId,
      order: { ...target, kind: 'prepare', uuids: [uuidOf('intranet'), uuidOf('crm')] },
    });
    await until(
      core,
      'prepared moves',
      ({ vmware }) => vmware?.moves.filter(({ phase }) => phase === 'ready').length === 2,
    );
    await core.call('vmware.move', { clusterId, order: { kind: 'switch', uuids: [uuidOf('intranet')] } });
    await until(core, 'the switch', ({ vmware }) => vmware?.moves.some(({ phase }) => phase === 'moved'));

    await core.call('embedded.act', {
      action: { kind: 'esxi', host: 'esxi-2', part: 'power', works: false },
    });
    await until(core, 'the failover', ({ history }) =>
      history?.failovers.some(({ ofVmware, ended }) => ofVmware === true && ended !== undefined),
    );
    await core.call('vmware.planStop', { clusterId, name: 'esxi-2', stopped: true });
    return await until(core, 'the planned stop', ({ vmware }) =>
      vmware?.settings.hosts.some(({ stopped }) => stopped !== undefined),
    );
  } finally {
    await core.stop();
  }
}

export function until(
  core: TestCore,
  what: string,
  holds: (sections: Sections) => boolean | undefined,
): Promise<Sections> {
  console.log(`  Waiting for ${what}.`);
  return seen(core, what, (now) => {
    const sections = keeperIn(now);
    const failed = sections?.vmware?.moves.find(({ phase }) => phase === 'failed');
    if (failed !== undefined) throw new Error(`A move has failed: ${JSON.stringify(failed)}`);
    return sections !== undefined && holds(sections) === true ? sections : undefined;
  });
}

async function setNotifications(core: TestCore, clusterId: string): Promise<void> {
  await core.call('notifications.set', {
    clusterId,
    revision: 0,
    settings: {
      ...notificationSecrets,
      email: { to: ['admin@example.org'], from: 'minime@example.org' },
      smtp: { ...notificationSecrets.smtp, host: 'mail.invalid', port: 465, security: 'tls', user: 'minime' },
      webhookForm: 'ntfy',
      summaryAt: '08:00',
    },
  });
}

/** Of ESXi, accounting without its second disk and crm; of KVM, db. */
export async function backUp(core: TestCore, clusterId: string): Promise<void> {
  const folder = '/shared/backup';
  const vms = ['accounting', 'crm', 'db'].map((name) => ({ name, uuid: uuidOf(name) }));
  await core.call('backups.look', { clusterId, folder, make: true });
  await core.call('backups.set', {
    clusterId,
    revision: 0,
    settings: {
      repositories: [{ name: repository, folder }],
      jobs: [
        {
          name: 'Weekly',
          repository,
          limit: 0,
          verify: 'blocks',
          freeze: false,
          prunesOthers: false,
          vms: { kind: 'only', vms: vms.map(({ uuid }) => uuid) },
          exclude: [{ vm: uuidOf('accounting'), disk: 'sdb' }],
          schedule: { days: [3], times: ['02:00'] },
          retention: { last: 3, days: 7, weeks: 4, months: 0, years: 0 },
        },
      ],
    },
  });
  await until(core, 'the job', ({ backups }) =>
    vms.every(({ uuid }) => backups?.vms.some((vm) => vm.uuid === uuid && vm.last !== undefined)),
  );
  for (const vm of vms) {
    const { id } = await core.call('backups.ask', {
      clusterId,
      node: keeper,
      request: { kind: 'back-up', vm, repository },
    });
    await until(core, `another backup of ${vm.name}`, ({ backups }) =>
      backups?.tasks.some((task) => task.id === id && task.state === 'done'),
    );
  }
}
