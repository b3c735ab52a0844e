import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { backupDefaults } from '../../src/contract/backups/defaults.ts';
import { runBackupTask } from '../support/backupTasks.ts';
import { buildProduct } from '../support/openLab.ts';
import { ReplicaSite } from './replicas/replicaSite.ts';

describe('a job and a vault follow a replicated VM by themselves', { concurrent: false }, () => {
  const written = [];
  let site, vm;

  /** Writes to the disk, waits until the schedules have brought that to the vault, and reads all writes from there. */
  async function expectBackedUpBy(host) {
    const number = written.length + 1;
    written.push(`-P ${number} ${16 + number}M 1M`);
    await site.guestIo(host, vm.name, `aio_write -q ${written.at(-1)}`, 'flush');
    const since = Date.now();
    let last;
    const isInVault = async () => {
      const { backups } = (await site.console.view(host)).sections;
      last = backups?.vms.find(({ repository }) => repository === 'vault')?.last;
      return last?.at > since;
    };
    await site.console.until(`${host} has sent a new point to the vault`, isInVault, 300_000);
    const folder = await site.sh(host, 'mktemp -d -p /var/tmp');
    const to = { kind: 'images', folder, format: 'qcow2' };
    await runBackupTask(site.console, host, {
      kind: 'restore',
      vm,
      repository: 'vault',
      point: last.name,
      to,
    });
    const reads = written.map((range) => `-c 'read -q ${range}'`).join(' ');
    expect(await site.sh(host, `qemu-io -r ${reads} $(find ${folder} -name '*.qcow2')`)).toBe('');
  }

  beforeAll(async () => {
    buildProduct();
    site = await ReplicaSite.open('repljobs', 'witness');
    const { lab, clusterId, console: console_ } = site;
    await lab.addVm('n1', { name: 'shop', disk: 'local' });
    await site.sh('n1', 'virsh start shop; vmcl replica add shop');
    vm = { name: 'shop', uuid: await site.sh('n1', 'virsh domuuid shop') };

    // The witness keeps the repository and the vault, and a deployment gives it no Node.
    await site.sh('n3', 'apt-get -q update; apt-get -qy --no-install-recommends install nodejs');
    const { address, sshPort: port } = lab.host('n3');
    const machine = { address, port, user: 'root', identityFile: lab.sshKeyPath };
    const prepare = async (place) =>
      (await console_.call('backups.prepareMachine', { clusterId, machine, ...place })).folder;
    // The jobs are due every minute for the next hour.
    const times = await site.sh('n1', 'for after in $(seq 0 59); do date -d "$after min" +%H:%M; done');
    const job = {
      vms: { kind: 'all', except: [] },
      schedule: { days: [1, 2, 3, 4, 5, 6, 7], times: [...new Set(times.split('\n'))].sort() },
      retention: backupDefaults.retention,
      limit: 0,
      verify: 'no',
    };
    const settings = {
      repositories: [{ name: 'Main', folder: await prepare({ folder: '/srv/main' }) }],
      jobs: [{ ...job, name: 'All', repository: 'Main' }],
    };
    await console_.call('backups.set', { clusterId, revision: 0, settings });
    const store = { address: await prepare({ folder: '/srv/vault', isVault: true }) };
    await console_.call('vault.set', {
      clusterId,
      name: 'vault',
      store,
      sheetKey: (await console_.call('vault.newSheet', store)).key,
      job: { ...job, name: 'vault', repository: 'vault', from: 'Main' },
      save: true,
    });
  });
  afterAll(() => site?.close());

  test('on its first host', () => expectBackedUpBy('n1'));

  test('after a move', async () => {
    await site.untilReplicated('n1', 'shop');
    await site.move('shop', 'n1', 'n2');
    await expectBackedUpBy('n2');
  });

  test('after a failover', async () => {
    await site.untilReplicated('n2', 'shop');
    const since = Date.now();
    await site.lab.kill('n2');
    expect((await site.failover('n2', 'shop', since)).host).toBe('n1');
    await expectBackedUpBy('n1');
  });
});
