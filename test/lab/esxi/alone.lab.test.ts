import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, afterEach, describe, expect, test } from 'vitest';
import { noteProgress } from '../../support/progress.ts';
import { type CommandResult, must, run } from '../command.ts';
import type { EsxiHost } from './host.ts';
import { EsxiSite, type SiteOptions } from './site.ts';
import { likely, unlikely, unsureSwitches } from './switches.ts';

const MiB = 2 ** 20;
const slot = 'scsi0:0';
const folder = mkdtempSync(join(tmpdir(), 'esxi-test-'));
let site: EsxiSite | undefined;

afterEach(() => site?.stop());
afterAll(() => rmSync(folder, { recursive: true }));

async function start(options: SiteOptions = {}): Promise<[EsxiHost, EsxiHost]> {
  site = await EsxiSite.start(options);
  return [site.host('e1'), site.find('e2') ?? site.host('e1')];
}

const vimCmd = (host: EsxiHost, ...args: string[]): Promise<string> => host.exec(['vim-cmd', ...args]);

function ssh(host: EsxiHost, options: string[], command: string, env = process.env): Promise<CommandResult> {
  writeFileSync(`${folder}/known`, `[${host.address}]:${host.sshPort} ${host.hostKey}\n`);
  const own = [
    '-F',
    '/dev/null',
    '-o',
    `UserKnownHostsFile=${folder}/known`,
    '-o',
    'NumberOfPasswordPrompts=1',
  ];
  return run(['ssh', ...own, ...options, '-p', String(host.sshPort), `root@${host.address}`, command], {
    env,
  });
}

test('the presets are opposites', () => {
  expect(unsureSwitches.filter((name) => likely[name] === unlikely[name])).toEqual([]);
});

test('sshd takes ECDSA but not Ed25519, and passwords only interactively until the fifth wrong one', async () => {
  const [host] = await start();
  const withKey = async (type: string): Promise<CommandResult> => {
    await must(['ssh-keygen', '-q', '-t', type, '-N', '', '-f', `${folder}/${type}`]);
    host.authorize(readFileSync(`${folder}/${type}.pub`, 'utf8'));
    return await ssh(host, ['-o', 'BatchMode=yes', '-i', `${folder}/${type}`], 'uname -s; which bash base64');
  };
  expect((await withKey('ecdsa')).stdout).toBe('VMkernel\n');
  expect((await withKey('ed25519')).stderr).toContain('Permission denied (publickey,keyboard-interactive)');

  writeFileSync(`${folder}/ask`, '#!/bin/sh\necho "$PASSWORD"\n', { mode: 0o755 });
  const logsIn = async (PASSWORD: string, method = 'keyboard-interactive'): Promise<boolean> => {
    const env = { ...process.env, PASSWORD, SSH_ASKPASS: `${folder}/ask`, SSH_ASKPASS_REQUIRE: 'force' };
    return (await ssh(host, ['-o', `PreferredAuthentications=${method}`], 'true', env)).exitCode === 0;
  };
  expect([await logsIn(host.password), await logsIn(host.password, 'password')]).toEqual([true, false]);
  for (let count = 0; count < 5; count++) expect(await logsIn('wrong')).toBe(false);
  expect(await logsIn(host.password)).toBe(false);
  await host.set({ ssh: false });
  expect((await ssh(host, [], 'true')).stderr).toContain('Connection refused');
});

test.for([{ ...likely }, { ...unlikely, snapshotCommandsWait: true, areasAreAligned: true }])(
  'pyVmomi accepts the answers of the API (%#)',
  async (switches) => {
    const [host] = await start({ switches: { ...switches, areasPerPage: 1 } });
    const web = await host.addVm({ name: 'web', autostart: true });
    const kinds = ['independent', 'virtual-rdm', 'physical-rdm', 'multi-writer'] as const;
    const devices = {
      'pciPassthru0.present': 'TRUE',
      'ide0:0.present': 'TRUE',
      'ide0:0.deviceType': 'cdrom-image',
    };
    const disks = [
      ...kinds.map((kind) => ({ kind })),
      { slot: 'sata0:0' },
      { slot: 'nvme0:0', datastore: 'nfs' },
    ];
    await host.addVm({ name: 'odd', disks, encrypted: true, vmx: devices });
    const broken = await host.addVm({ name: 'broken', start: false, vmx: { 'virtualHW.version': '99' } });
    const moved = await host.addVm({ name: '<a & "b">', start: false, vmx: { 'uuid.location': '56 4d' } });
    await host.set({ asksIfMoved: true });
    await host.exec(['sh', '-c', `vim-cmd vmsvc/power.on ${moved.id} >/dev/null 2>&1 &`]);
    await expect.poll(async () => (await host.vm(moved.id)).question).toBeDefined();
    await host.run(['vim-cmd', 'vmsvc/power.on', web.id]);
    await host.write('web', slot, 0, Buffer.from('before'));
    await vimCmd(host, 'vmsvc/snapshot.create', web.id, 'one');
    for (const offset of [MiB + 1, 63 * MiB]) await host.write('web', slot, offset, Buffer.from('between'));
    await vimCmd(host, 'vmsvc/snapshot.create', web.id, 'two');
    await host.write('web', slot, 9 * MiB, Buffer.from('after'));

    const judge = [
      '/usr/bin/python3',
      join(import.meta.dirname, 'judge.py'),
      host.address,
      String(host.apiPort),
    ];
    const flat = 'VirtualDiskFlatVer2BackingInfo';
    const raw = 'VirtualDiskRawDiskMappingVer1BackingInfo';
    expect(JSON.parse(await must(judge, { stdin: host.password }))).toEqual({
      product: 'VMware ESXi 8.0.3 build-24677879',
      licence: 'esx.enterprisePlus.cpuPackageCoreLimited',
      objects: [10, 10],
      states: { web: 'connected', odd: 'connected', [broken.vmx]: 'invalid', [moved.name]: 'connected' },
      questions: ['msg.uuid.altered'],
      backings: [flat, flat, flat, raw, raw, flat],
      frozen: '[shared] web/web.vmdk',
      areas: [
        [MiB, 65_536],
        [63 * MiB, 65_536],
      ],
      hardware: 'vmx-21',
      task: 'success',
      failedTasks: ['InvalidPowerState'],
      updated: true,
      faults: ['InvalidLogin', 'FileFault', 'MethodNotFound', 'ManagedObjectNotFound'],
      afterLogout: 'NotAuthenticated',
    });
    expect(host.refused()).toEqual(['unknown method VirtualMachine.PowerOffVM_Task']);
  },
);

describe('the API', () => {
  /** Logs in. The result calls a method of `TYPE:ID`, and returns the status and the answer as one text. */
  async function logIn(host: EsxiHost, user = 'root', password = host.password) {
    let cookie = '';
    const call = async (method: string, self: string, args: string): Promise<string> => {
      const [type, id] = self.split(':');
      const body = `<${method} xmlns="urn:vim25"><_this type="${type}">${id}</_this>${args}</${method}>`;
      const headers = { cookie, SOAPAction: '"urn:vim25/6.7"' };
      const sent = request(`https://${host.address}:${host.apiPort}/sdk`, {
        method: 'POST',
        headers,
        rejectUnauthorized: false,
      });
      sent.end(`<Envelope xmlns="http://schemas.xmlsoap.org/soap/envelope/"><Body>${body}</Body></Envelope>`);
      const [response] = (await once(sent, 'response')) as [IncomingMessage];
      cookie = response.headers['set-cookie']?.[0] ?? cookie;
      return `${response.statusCode} ${await text(response)}`;
    };
    await call(
      'Login',
      'SessionManager:ha-sessionmgr',
      `<userName>${user}</userName><password>${password}</password>`,
    );
    const property = (path: string): Promise<string> => {
      const spec = `<propSet><type>VirtualMachine</type><pathSet>${path}</pathSet></propSet><objectSet><obj type="VirtualMachine">1</obj></objectSet>`;
      return call(
        'RetrievePropertiesEx',
        'PropertyCollector:ha-property-collector',
        `<specSet>${spec}</specSet><options/>`,
      );
    };
    const changes = (changeId: string): Promise<string> =>
      call(
        'QueryChangedDiskAreas',
        'VirtualMachine:1',
        `<deviceKey>2000</deviceKey><startOffset>0</startOffset><changeId>${changeId}</changeId>`,
      );
    return { call, property, changes };
  }

  test('tracking outlasts a shutdown, but not a power cut', async () => {
    const [host] = await start();
    await host.addVm({ name: 'web', start: false });
    const liveOnce = async (offset: number): Promise<void> => {
      await vimCmd(host, 'vmsvc/power.on', '1');
      await host.write('web', slot, offset, Buffer.from('x'));
      await vimCmd(host, 'vmsvc/power.shutdown', '1');
      await expect.poll(async () => (await host.vm('web')).on).toBe(false);
    };
    const { property, changes } = await logIn(host);
    expect(await changes('*')).toContain('FileFault');
    await liveOnce(0);
    const [, changeId = ''] = /<changeId>(.*?)</.exec(await property('config.hardware.device')) ?? [];
    await liveOnce(MiB);
    await host.set({ trackingLies: true });
    await liveOnce(2 * MiB);
    expect((await changes(changeId)).match(/<start>\d+/g)).toEqual([`<start>${MiB}`]);
    await vimCmd(host, 'vmsvc/power.on', '1');
    await host.powerCut();
    await host.boot();
    await liveOnce(0);
    expect(await (await logIn(host)).changes(changeId)).toContain('FileFault');
  });

  test('it refuses a wrong order, unknown properties, missing privileges, the free licence and lapsed logins', async () => {
    const [host] = await start({ switches: { freeLicence: true } });
    await host.addVm({ name: 'web' });
    const password = 'aB3-efgh';
    await host.exec(['esxcli', 'system', 'account', 'add', '-i', 'own', '-p', password, '-c', password]);
    await vimCmd(host, 'vimsvc/auth/role_add', 'own', 'VirtualMachine.Config.ChangeTracking');
    await vimCmd(
      host,
      'vimsvc/auth/entity_permission_add',
      'vim.Folder:ha-folder-root',
      'own',
      'false',
      'own',
      'true',
    );
    const { call, property, changes } = await logIn(host, 'own', password);
    const reversed = '<recursive>true</recursive><container type="Folder">ha-folder-root</container>';
    expect(await call('CreateContainerView', 'ViewManager:ViewManager', reversed)).toContain(
      'InvalidRequest',
    );
    expect(await property('runtime.power')).toContain('InvalidProperty');
    expect(await changes('*')).toContain('NoPermission');
    const spec = '<spec><changeTrackingEnabled>true</changeTrackingEnabled></spec>';
    expect(await call('ReconfigVM_Task', 'VirtualMachine:1', spec)).toContain('RestrictedVersion');
    await host.lapseLogins();
    expect(await property('name')).toMatch(/^200 .*<missingSet>.*NotAuthenticated/s);
    await host.set({ lapsedLoginLooksFine: false });
    expect(await property('name')).toMatch(/^500 .*NotAuthenticatedFault/s);
  });
});

test('qemu-img finds in snapshots, clones and consolidated disks what the guest wrote', async () => {
  const [host] = await start();
  const { id, disks } = await host.addVm({ name: 'web', tracking: false, disks: [{ sizeMiB: 8 }] });
  const base = disks[slot] ?? '';
  const model = Buffer.alloc(8 * MiB);
  const expectContent = async (file: string, content: Buffer): Promise<void> => {
    await must(['qemu-img', 'convert', '-U', '-f', 'vmdk', '-O', 'raw', host.file(file), `${folder}/raw`]);
    expect(readFileSync(`${folder}/raw`).equals(content)).toBe(true);
  };
  const frozen: Buffer[] = [];
  for (const round of [1, 2, 3]) {
    for (let step = 0; step < 12; step++) {
      const offset = (round * 70_001 + step * 1_300_021) % (7 * MiB);
      const bytes = randomBytes(1 + step * 80_000);
      bytes.copy(model, offset);
      await host.write('web', slot, offset, bytes);
    }
    frozen.push(Buffer.from(model));
    await vimCmd(host, 'vmsvc/snapshot.create', id, `s${round}`);
  }
  const [first = model, second = model] = frozen;
  const middle = base.replace('.vmdk', '-000001.vmdk');
  const clone = '/vmfs/volumes/nfs/clone.vmdk';
  await expectContent(middle, second);
  expect((await host.read('web', slot, { snapshot: 's1' })).equals(first)).toBe(true);
  await host.exec(['vmkfstools', '-i', middle, clone, '-d', 'thin']);
  await expectContent(clone, second);
  expect((await host.run(['cat', base.replace('.vmdk', '-flat.vmdk')])).stderr).toContain(
    'Device or resource busy',
  );
  const top = (await host.vm(id)).disks[slot] ?? '';
  expect((await host.run(['vmkfstools', '-i', top, `${top}.vmdk`])).stderr).toContain(
    'Failed to lock the file',
  );

  await host.set({ consolidationFails: true });
  await vimCmd(host, 'vmsvc/snapshot.remove', id, '2');
  expect(await host.leftovers()).toMatchObject({
    snapshots: ['web: s1', 'web: s3'],
    unconsolidated: ['web'],
  });
  await host.set({ consolidationFails: false });
  await vimCmd(host, 'vmsvc/snapshot.remove', id, '3');
  await expectContent(base, first);
  await vimCmd(host, 'vmsvc/snapshot.remove', id, '1');
  await expectContent(base, model);
  expect(await host.exec(['ls', '/vmfs/volumes/shared/web'])).not.toMatch(/0000|vmsn/);

  await host.setFree('shared', 0);
  const write = host.write('web', slot, 0, Buffer.from('late'));
  await expect.poll(async () => (await host.vm(id)).question).toBe('msg.hbacommon.outofspace');
  expect((await host.run(['touch', '/vmfs/volumes/shared/new'])).stderr).toContain('No space left');
  await host.setFree('shared', MiB);
  await vimCmd(host, 'vmsvc/message', id, '12', '0');
  await write;
});

test('a VM that is made by hand in the shell boots, and can be destroyed', async () => {
  const [host] = await start();
  await must([
    'nasm',
    '-f',
    'bin',
    '-o',
    host.file('/tmp/boot'),
    join(import.meta.dirname, '../image/guest.asm'),
  ]);
  const settings = [
    'config.version = "8"',
    'virtualHW.version = "13"',
    'displayName = "own"',
    'scsi0.present = "TRUE"',
  ];
  const disk = ['scsi0:0.present = "TRUE"', 'scsi0:0.fileName = "own.vmdk"'];
  writeFileSync(host.file('/tmp/own.vmx'), [...settings, ...disk, ''].join('\n'));
  const script = `mkdir /vmfs/volumes/nfs/own && cd /vmfs/volumes/nfs/own && vmkfstools -c 4M -d thin own.vmdk &&
    dd if=/tmp/boot of=own-flat.vmdk conv=notrunc 2>&1 && cp /tmp/own.vmx . && vim-cmd solo/registervm "$PWD/own.vmx"`;
  await host.exec(['sh', '-c', script]);
  await vimCmd(host, 'vmsvc/power.on', '1');
  await expect.poll(async () => (await host.records('own')).length).toBeGreaterThan(0);
  expect((await host.run(['vim-cmd', 'vmsvc/power.shutdown', '1'])).stderr).toContain('ToolsUnavailable');
  await vimCmd(host, 'vmsvc/power.off', '1');
  await vimCmd(host, 'vmsvc/destroy', '1');
  expect([host.destroyed().length, existsSync(host.file('/vmfs/volumes/nfs/own'))]).toEqual([1, false]);
  expect((await host.run(['vim-cmd', 'vmsvc/power.up', '1'])).exitCode).toBe(1);
  expect(host.refused()).toEqual(["Invalid command 'vmsvc/power.up'."]);
});

describe('two hosts', () => {
  /** Registers and starts it once the locks allow, and answers "moved". */
  async function takeOver(host: EsxiHost, vmx: string): Promise<void> {
    const id = (await vimCmd(host, 'solo/registervm', vmx)).trim();
    const started = vimCmd(host, 'vmsvc/power.on', id);
    await expect.poll(async () => (await host.vm(id)).question).toBe('msg.uuid.altered');
    const [, question = '', choice = ''] =
      /message (\w+):.* (\d+)\. \S+moved/s.exec(await vimCmd(host, 'vmsvc/message', id)) ?? [];
    await vimCmd(host, 'vmsvc/message', id, question, choice);
    await started;
  }

  test("a live host's locks hold, a dead one's lapse, and its autostart then fails", async () => {
    const [one, two] = await start({ hosts: 2, switches: { lockLapseMs: 1500, lockedVmxIsInvalid: false } });
    const { vmx } = await one.addVm({ name: 'web', guest: 'records', autostart: true });
    await expect.poll(async () => (await one.records('web')).length).toBeGreaterThan(0);
    await one.isolate();
    await vimCmd(two, 'solo/registervm', vmx);
    expect((await two.run(['vim-cmd', 'solo/registervm', vmx])).stderr).toContain('AlreadyExists');
    expect((await two.run(['vim-cmd', 'vmsvc/power.on', '1'])).stderr).toMatch(
      /^Power on failed: \(vim\.fault\./,
    );
    const [task = ''] = /haTask[^']+/.exec(await vimCmd(two, 'vmsvc/get.tasklist', '1')) ?? [];
    expect(await vimCmd(two, 'vimsvc/task_info', task)).toContain('msg.fileio.lock');
    await vimCmd(two, 'vmsvc/unregister', '1');

    const cutAt = Date.now();
    await one.powerCut();
    await takeOver(two, vmx);
    expect(Date.now() - cutAt).toBeGreaterThanOrEqual(1500);
    await expect.poll(async () => new Set((await two.records('web')).map(({ boot }) => boot)).size).toBe(2);
    await one.boot();
    await expect.poll(() => one.vm('web')).toMatchObject({ on: false, busy: false });
    await vimCmd(two, 'vmsvc/power.shutdown', '2');
    await expect.poll(async () => (await two.vm('web')).on).toBe(false);
  });

  test('a copy runs on without storage, writes nothing, and asks when storage returns', async () => {
    const [one, two] = await start({ hosts: 2, switches: { lockLapseMs: 0 } });
    const { id, vmx } = await one.addVm({ name: 'web' });
    expect((await two.run(['cat', vmx])).stderr).toContain('Invalid argument');
    await vimCmd(two, 'solo/registervm', vmx);
    expect(await vimCmd(two, 'vmsvc/getallvms')).toContain("Skipping invalid VM '1'");
    await vimCmd(two, 'vmsvc/unregister', '1');

    await one.loseStorage();
    const stale = one.write('web', slot, 0, Buffer.from('old')).catch(String);
    await takeOver(two, vmx);
    await two.write('web', slot, 0, Buffer.from('new'));
    await one.heal();
    expect(await one.vm(id)).toMatchObject({ on: true, question: 'msg.hbacommon.locklost' });
    await vimCmd(one, 'vmsvc/message', id, '12', '0');
    expect(await one.vm(id)).toMatchObject({ on: false, valid: false });
    expect(await stale).toContain('is off');
    expect(String(await two.read('web', slot, { length: 3 }))).toBe('new');
  });
});

test('the real guest boots from pvscsi, is quiesced, and shuts down', async () => {
  const [host] = await start();
  const { id } = await host.addVm({ name: 'db', guest: 'real' }, noteProgress);
  const committed = await host.database('db').untilWriting();
  await vimCmd(host, 'vmsvc/snapshot.create', id, 'quiet', '', '0', '1');
  await host.database('db').untilWriting();
  await vimCmd(host, 'vmsvc/snapshot.remove', id, '1');
  await host.database('db').check(committed);
  await vimCmd(host, 'vmsvc/power.shutdown', id);
  await expect.poll(async () => (await host.vm(id)).on).toBe(false);
});
