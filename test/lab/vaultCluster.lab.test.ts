import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { backupDefaults } from '../../src/contract/backups/defaults.ts';
import { usbAddress } from '../../src/contract/backups/vault.ts';
import { allListed } from '../../src/host/backup/targets/vault/catalog/upkeep.ts';
import { destroyAll } from '../../src/host/backup/targets/vault/stores/destroyAll.ts';
import { systemClock } from '../../src/host/ports/clock.ts';
import { dayMs } from '../../src/util/units.ts';
import { newSheetKey } from '../../src/vault/keys.ts';
import { parseKey } from '../../src/vault/names.ts';
import { S3Store } from '../../src/vault/s3/s3Store.ts';
import { runBackupTask } from '../support/backupTasks.ts';
import { openDeployedLab } from '../support/openLab.ts';
import { waitUntil } from '../support/progress.ts';
import { overdueOnce } from '../support/schedule.ts';
import { Recorder } from './backup/recorder.ts';
import { sharedMountPoint } from './names.ts';
import { openGateway } from './s3/gateway.ts';
import { S3Server } from './s3/server.ts';
import { dummyKeys } from './s3/starters.ts';

/** The console and the agents of a real cluster, with each kind of store. */
describe('vaults of a cluster', { concurrent: false }, () => {
  const folder = `${sharedMountPoint}/backup`;
  const job = {
    vms: { kind: 'all', except: [] },
    schedule: overdueOnce(),
    retention: backupDefaults.retention,
    limit: 0,
    verify: 'no',
  };
  let lab, console_, server, gateway, bucket, clusterId, vm;
  let host = 'n3';
  const farPort = 2299;

  const addVault = async (name, store, more = {}) => {
    const { key } = await console_.call('vault.newSheet', store);
    return await console_.call('vault.set', {
      clusterId,
      name,
      store,
      sheetKey: key,
      job: { ...job, name, repository: name, from: 'Main' },
      save: true,
      ...more,
    });
  };
  const untilIn = async (repository) => {
    let last;
    await console_.until(
      `${repository} has a point`,
      ({ hosts }) => {
        const view = hosts.find(
          ({ sections }) =>
            (last = sections.backups?.vms.find((each) => each.repository === repository)?.last),
        );
        host = view?.sections.system.nodeName;
        return last !== undefined;
      },
      240_000,
    );
    return last;
  };

  beforeAll(async () => {
    server = await S3Server.start('ceph');
    bucket = await server.makeBucket('vault');
    ({ lab, console_ } = await openDeployedLab({ name: 'vault', hosts: 3 }));
    gateway = await openGateway(lab, server);
    clusterId = (await console_.view('n1')).sections.cluster.id;
    await Recorder.start(lab, host, 'recorder');
    vm = { name: 'recorder', uuid: (await lab.exec(host, ['virsh', 'domuuid', 'recorder'])).trim() };
    await console_.call('backups.look', { clusterId, folder, make: true });
    await console_.call('backups.set', {
      clusterId,
      revision: 0,
      settings: {
        repositories: [{ name: 'Main', folder }],
        jobs: [{ ...job, name: 'All', repository: 'Main' }],
      },
    });
    await untilIn('Main');
  });
  afterAll(async () => {
    gateway?.close();
    await console_?.close();
    await server?.stop();
    await lab?.down();
  });

  // These two come before the power cut: every host must try to log in to such a machine.
  test('a machine over SSH proves its lock, and gives a VM back', async () => {
    const { address, sshPort } = console_.host('n1');
    const prepare = (port, path) => {
      const machine = { address, port, user: 'root', identityFile: lab.sshKeyPath };
      return console_.call('backups.prepareMachine', { clusterId, machine, folder: path, isVault: true });
    };
    const own = await prepare(sshPort, '/srv/own');
    await expect(addVault('own', { address: own.folder })).rejects.toThrow('cannot be on a host');
    // The lab has no machine outside the cluster. An sshd with another host key stands in for one.
    await lab.exec('n1', [
      'sh',
      '-ec',
      `ssh-keygen -qN '' -t ed25519 -f /srv/far-key; systemd-run /usr/sbin/sshd -D -f /dev/null -o UsePAM=yes -p ${farPort} -h /srv/far-key; until ssh-keyscan -p ${farPort} ${address}; do sleep 1; done`,
    ]);
    console_.otherKeys.push((await lab.exec('n1', ['ssh-keygen', '-lf', '/srv/far-key.pub'])).split(' ')[1]);
    const made = await prepare(farPort, '/srv/vault');
    expect(await addVault('machine', { address: made.folder })).toMatchObject({ mode: 'locked' });
    const { name: point } = await untilIn('machine');
    const to = { kind: 'images', folder: sharedMountPoint, format: 'raw' };
    expect(
      await runBackupTask(console_, host, { kind: 'restore', vm, repository: 'machine', point, to }),
    ).toContain('are restored');
  });

  test('a shell adds such a vault, and takes the key of the hosts away again', async () => {
    const { address } = console_.host('n1');
    const place = `ssh://root@${address}:${farPort}/srv/second`;
    const backup = (args, stdin = '') => lab.exec('n1', ['vmcl', 'backup', ...args, '--yes'], { stdin });
    await lab.exec('n1', [
      'sh',
      '-ec',
      `cd /root/.ssh; ssh-keygen -qN '' -t ed25519 -f id_ed25519; cat id_ed25519.pub >>authorized_keys; ssh-keyscan -p ${farPort} ${address} >>known_hosts`,
    ]);
    expect(
      await backup(['vault', 'add', 'second', place], JSON.stringify({ sheetKey: newSheetKey() })),
    ).toContain('root on n1 can log in');
    await expect(backup(['remove-machine', place])).rejects.toThrow('That is the vault second');
    expect(await backup(['vault', 'remove', 'second'])).toContain('remove-machine');
    await backup(['remove-machine', place]);
    expect(await lab.exec('n1', ['cat', '/root/.ssh/authorized_keys'])).not.toContain('/srv/second');
  });

  test('a first copy over a slow line continues on another host after a power cut', async () => {
    const store = new S3Store(bucket, systemClock);
    const certificate = await lab.exec(host, ['cat', gateway.certificate]);
    const { estimate } = await addVault(
      'far',
      { ...dummyKeys, address: `${gateway.origin}/vault`, certificate },
      { uploadMbit: 8, from: folder },
    );
    await waitUntil('a part is stored', async () => (await allListed(store, 'drafts/')).length > 0, {
      pause: () => sleep(500),
      // An agent looks at its settings once a minute.
      timerS: 60,
    });
    await lab.kill('n3');
    const { stored } = await untilIn('far');
    expect(host).not.toBe('n3');
    expect(new Set((await allListed(store, 'data/')).map(({ key }) => parseKey(key).id)).size).toBe(1);
    expect(estimate.first / stored).toBeCloseTo(1, 0);
    expect(await runBackupTask(console_, host, { kind: 'verify', vm, repository: 'far' })).toContain(
      'All blocks of 1',
    );
  });

  test('the console sees by itself that objects were touched', async () => {
    const watch = {
      clusterId,
      name: 'far',
      bucket,
      ageMs: dayMs,
      lockMs: dayMs,
      retired: [],
      expected: { [vm.uuid]: vm.name },
    };
    await expect(console_.call('vault.watch', { ...watch, secrets: { secretKey: 'wrong' } })).rejects.toThrow(
      'secret key',
    );
    await console_.call('vault.watch', { ...watch, secrets: dummyKeys });
    expect((await console_.snapshot()).watchedVaults).toMatchObject([{ problems: [] }]);
    for (const expected of [{ other: 'mail' }, {}])
      await console_.call('vault.watch', { ...watch, expected });
    expect((await console_.snapshot()).watchedVaults).toMatchObject([{ stopped: [{ name: 'mail' }] }]);
    await destroyAll(new S3Store(bucket, systemClock));
    await console_.call('vault.watch', { ...watch, retired: ['other'] });
    const snapshot = await console_.snapshot();
    expect(snapshot.watchedVaults).toMatchObject([{ problems: [{ id: 'vault-touched' }] }]);
    expect(JSON.stringify(snapshot)).not.toContain(dummyKeys.secretKey);
  });

  test('disks in turn, on any host, each get a whole copy, and are mounted only for that', async () => {
    const [node, uuids] = [host === 'n1' ? 'n2' : 'n1', [crypto.randomUUID(), crypto.randomUUID()]];
    const plugIn = async (uuid) => {
      await waitUntil(
        'it is not mounted',
        async () => (await lab.run(node, ['mkfs.ext4', '-qF', '-U', uuid, lab.devices.spare])).exitCode === 0,
      );
    };
    // All lab hosts have that disk, so the one with the VM loses its node.
    await lab.exec(host, ['sh', '-c', `rm "$(readlink -f ${lab.devices.spare})"`]);
    await plugIn(uuids[0]);
    expect((await console_.call('vault.disks', { clusterId })).disks).toContainEqual(
      expect.objectContaining({ host: node, uuid: uuids[0] }),
    );
    expect(await addVault('usb', { address: usbAddress(uuids) }, { node })).toMatchObject({
      mode: 'unlocked',
    });
    const { name: point } = await untilIn('usb');
    await plugIn(crypto.randomUUID());
    expect((await lab.run(host, ['vmcl', 'backup', 'list', '-r', 'vault://usb'])).stderr).toContain(
      'is plugged in',
    );
    await plugIn(uuids[1]);
    await runBackupTask(console_, host, { kind: 'copy', vm, repository: 'usb' });
    expect(await runBackupTask(console_, node, { kind: 'verify', vm, repository: 'usb', point })).toContain(
      'All blocks of 1',
    );
  });
});
