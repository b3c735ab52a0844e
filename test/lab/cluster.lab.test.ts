import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import type { ConsoleEvent, HostView, Snapshot } from '../../src/contract/console-api/consoleApi.ts';
import type { ConnectionState, PromptAnswer } from '../../src/contract/console-api/inventory.ts';
import { HOST_PROTOCOL } from '../../src/contract/host-api/hostProtocol.ts';
import { hostPaths } from '../../src/contract/hostPaths.ts';
import { LabConsole } from '../support/labConsole.ts';
import { openDeployedLab } from '../support/openLab.ts';
import { backupDiskAfterFailover, backupDiskTests } from './backup/disk.ts';
import { backupsAfterFailover, backupTests } from './host-program/backups.ts';
import { definitionTests, savesChanges } from './host-program/definitions.ts';
import { diskTests } from './host-program/disks.ts';
import { deadHostTests, failureTests } from './host-program/failures.ts';
import { hostTests } from './host-program/host.ts';
import { hostNames, LabCluster } from './host-program/labCluster.ts';
import { statusTests } from './host-program/status.ts';
import type { Lab } from './lab.ts';
import { agentTrialTest, retrialTest } from './trial/agentTests.ts';
import { trialTests } from './trial/trialTests.ts';

/**
 * The real core over real SSH with the real vmcl. Checks that what an admin sees is what happened on the
 * host. Core and host program share one cluster, because it takes a minute to create.
 */
describe('the console core and a cluster of three hosts', () => {
  let lab: Lab;
  let console_: LabConsole;
  const events: ConsoleEvent[] = [];

  const idOf = (name: string) => console_.hostIds.get(name) ?? '';
  const reached = async (
    hostId: string,
    state: ConnectionState,
    also: (view: HostView) => boolean = () => true,
  ): Promise<HostView> => {
    let found: HostView | undefined;
    await console_.until(`${hostId} is ${state}`, ({ hosts }) => {
      found = hosts.find((view) => view.entry.id === hostId);
      return found?.connection.state === state && also(found);
    });
    if (found === undefined) throw new Error('until() has seen the host');
    return found;
  };
  /** Adds an existing host again under another user. Removed when the test ends. */
  const addUser = async (user: string, identityFile?: string): Promise<string> => {
    const { hostId } = await console_.call('hosts.add', {
      address: console_.host('n1').address,
      user,
      ...(identityFile === undefined ? {} : { identityFile }),
    });
    onTestFinished(async () => {
      await console_.call('hosts.remove', { hostId });
    });
    return hostId;
  };
  /** Answers every request of this host for a secret with the same text. */
  const answerSecrets = (text: string): void => {
    const answer: PromptAnswer = { kind: 'secret', answers: [text], remember: false };
    onTestFinished(
      console_.core.onEvent((event) => {
        if (event.name !== 'prompt.opened' || event.data.kind !== 'secret') return;
        void console_.core.call('prompts.answer', { promptId: event.data.id, answer });
      }),
    );
  };

  beforeAll(async () => {
    ({ lab, console_ } = await openDeployedLab({ name: process.env.MINIME_LAB ?? 'core', hosts: 3 }));
    console_.core.onEvent((event) => events.push(event));
  });
  afterAll(async () => {
    await console_?.close();
    await lab?.down();
  });

  test('the hosts of a cluster are online with its state', async () => {
    for (const name of ['n1', 'n2', 'n3']) {
      // A section is missing until what it is about has answered, such as libvirt.
      const view = await reached(
        idOf(name),
        'online',
        ({ connection, sections }) => sections.cluster?.quorate === true && connection.problems === undefined,
      );
      expect(view.sections.system?.nodeName).toBe(name);
      expect(view.sections.cluster?.members.map((member) => member.name).toSorted()).toEqual([
        'n1',
        'n2',
        'n3',
      ]);
    }
  });

  trialTests(() => lab);

  test('the console shows a started VM as running without polling', async () => {
    await lab.addVm('n1', { name: 'web server' });
    const stateIn = (section: { vms: readonly { name: string; state: string }[] } | undefined) =>
      section?.vms.find((vm) => vm.name === 'web server')?.state;
    const stateOf = (event: ConsoleEvent) =>
      event.name === 'host.section' && event.data.section === 'vms' && event.data.hostId === idOf('n1')
        ? stateIn(event.data.data as { vms: { name: string; state: string }[] })
        : undefined;
    await reached(idOf('n1'), 'online', ({ sections }) => stateIn(sections.vms) !== undefined);
    const before = events.length;
    await lab.startVm('n1', 'web server');
    await reached(idOf('n1'), 'online', ({ sections }) => stateIn(sections.vms) === 'running');
    await lab.stopVm('n1', 'web server');
    await reached(idOf('n1'), 'online', ({ sections }) => stateIn(sections.vms) === 'shut-off');
    const states = events.slice(before).flatMap((event) => stateOf(event) ?? []);
    expect(states.indexOf('running')).toBeGreaterThan(-1);
    expect(states.lastIndexOf('shut-off')).toBeGreaterThan(states.lastIndexOf('running'));
  });

  test('load figures arrive and form a history', async () => {
    await console_.until('there are three samples', () => loadEvents() >= 3);
    const { samples } = await console_.call('hosts.loadHistory', { hostIds: [idOf('n2')], span: 'hour' });
    expect(samples.length).toBeGreaterThan(0);
    expect(samples[0]?.memoryUsed).toBeGreaterThan(0);
  });
  const loadEvents = () =>
    events.filter(
      (event) =>
        event.name === 'host.section' && event.data.section === 'load' && event.data.hostId === idOf('n2'),
    ).length;

  test('definitions are synced on request', async () => {
    const { operationId } = await console_.call('hosts.sync', { hostId: idOf('n1') });
    const operation = await console_.finished(operationId);
    expect(operation).toMatchObject({ kind: 'sync', state: 'done', steps: [{ id: 'sync' }] });
    expect(['done', 'unchanged']).toContain(operation.steps[0]?.state);
  });

  agentTrialTest(() => ({ lab, console_ }));

  describe('its host program', () => {
    let opened: LabCluster | undefined;
    const cluster = (): LabCluster => {
      if (opened === undefined) throw new Error('it is attached before the tests');
      return opened;
    };
    beforeAll(async () => {
      opened = await LabCluster.attach(lab);
      await opened.untilHealthy();
    });
    afterAll(() => opened?.close());
    afterEach(async ({ task }) => {
      if (task.result?.state !== 'fail' || opened === undefined) return;
      for (const name of hostNames) console.log(`log of ${name}:\n${await opened.logOf(name)}`);
    });

    statusTests(cluster);
    savesChanges(cluster);
    // These tests mostly wait for timers of Pacemaker and ext4, so they run in parallel, each on a host of
    // its own.
    definitionTests(cluster);
    diskTests(cluster);
    hostTests(cluster);
    failureTests(cluster);

    retrialTest(() => ({ lab, console_ }));

    // Each has a VM of its own.
    describe.concurrent('backups to a folder', () => {
      backupTests(() => ({ lab, console_ }));
    });
    describe.concurrent('backups to a disk', () => {
      backupDiskTests(() => ({ lab, console_ }));
    });

    test('a dead host is shown as gone at once, with its last known state', async () => {
      const view = await reached(idOf('n3'), 'online');
      const before = events.length;
      await lab.kill('n3');
      const gone = await reached(idOf('n3'), 'reconnecting');
      expect(gone.connection.error?.kind).toBe('unreachable');
      expect(gone.lastHeardAt).toBeGreaterThanOrEqual(Number(view.lastHeardAt));
      // Compares identities only: the VM's state may have been updated at the last moment.
      const known = ({ sections: { vms } }: HostView) => vms?.vms.map(({ uuid, name }) => ({ uuid, name }));
      expect(known(view)).toBeDefined();
      expect(known(gone)).toEqual(known(view));
      await reached(
        idOf('n1'),
        'online',
        (view) => view.sections.cluster?.members.find((member) => member.name === 'n3')?.online === false,
      );
      expect(events.slice(before).some((event) => event.name === 'prompt.opened')).toBe(false);
    });

    deadHostTests(cluster);
    backupsAfterFailover(() => ({ lab, console_ }));
    backupDiskAfterFailover(() => ({ lab, console_ }));
  });

  test('a host that returns is found again', async () => {
    await lab.boot('n3');
    await reached(idOf('n3'), 'online');
    const { sections } = await reached(
      idOf('n1'),
      'online',
      (view) => view.sections.cluster?.members.find((member) => member.name === 'n3')?.online === true,
    );
    expect(sections.cluster?.quorate).toBe(true);
  });

  test('a vmcl with another protocol version is rejected', async () => {
    // The bundle may break the line here, because its lines are short.
    const ours = `HOST_PROTOCOL=\\n?${HOST_PROTOCOL}\\b`;
    const number = await lab.exec('n2', ['grep', '--null-data', '-cP', ours, hostPaths.program]);
    expect(Number(number)).toBe(1);
    await lab.exec('n2', ['cp', hostPaths.program, '/root/vmcl.cjs']);
    const change = `s/${ours}/HOST_PROTOCOL=99/`;
    await lab.exec('n2', ['sed', '--null-data', '--regexp-extended', '-i', change, hostPaths.program]);
    await lab.exec('n2', ['systemctl', 'restart', 'minime-agent']);
    await console_.call('hosts.connect', { hostId: idOf('n2') });
    const { connection } = await reached(idOf('n2'), 'version-mismatch');
    expect(connection.error).toMatchObject({ kind: 'protocol-mismatch', host: console_.host('n2').address });
    expect(connection.error?.remedy).toContain('newer Minime');

    await lab.exec('n2', ['cp', '/root/vmcl.cjs', hostPaths.program]);
    await lab.exec('n2', ['systemctl', 'restart', 'minime-agent']);
    await console_.call('hosts.connect', { hostId: idOf('n2') });
    await reached(idOf('n2'), 'online');
  });

  test('a wrong password is clearly refused', async () => {
    answerSecrets('not the password');
    const hostId = await addUser('admin');
    const { connection } = await reached(hostId, 'failed');
    expect(connection.error).toMatchObject({ kind: 'auth-failed', host: console_.host('n1').address });
  });

  test('a user without sudo rights gets a clear error', async () => {
    answerSecrets('minime-lab');
    const hostId = await addUser('guest', lab.sshKeyPath);
    const { connection } = await reached(hostId, 'failed');
    expect(connection).toMatchObject({ privilege: 'none', error: { kind: 'not-permitted' } });
  });

  test('a changed host key is refused with an error', async () => {
    const hostId = idOf('n1');
    const file = join(homedir(), '.ssh/known_hosts');
    const known = readFileSync(file, 'utf8');
    await console_.call('hosts.disconnect', { hostId });
    await reached(hostId, 'disconnected');
    writeFileSync(file, known.replace(keyOf(known, console_.host('n1').hostKeyFingerprint), otherKey()));
    const before = events.length;
    await console_.call('hosts.connect', { hostId });
    const { connection } = await reached(hostId, 'failed');
    expect(connection.error).toMatchObject({ kind: 'host-key-changed' });
    expect(events.slice(before).some((event) => event.name === 'prompt.opened')).toBe(false);

    writeFileSync(file, known);
    await console_.call('hosts.connect', { hostId });
    await reached(hostId, 'online');
  });

  test('removing a cluster requires its name, and leaves bare hosts', async () => {
    const clusterId = (await reached(idOf('n1'), 'online')).sections.cluster?.id ?? '';
    await expect(console_.call('deploy.removeCluster', { clusterId, confirm: 'n1' })).rejects.toMatchObject({
      info: { kind: 'invalid-input' },
    });
    // Keeps the disk busy, as the host program does when it reads it at that moment.
    const folder = `--property=WorkingDirectory=${hostPaths.quorumDisks}/n1`;
    await lab.exec('n1', ['systemd-run', '--collect', '--unit=reader', folder, 'sleep', 'infinity']);
    const { operationId } = await console_.call('deploy.removeCluster', {
      clusterId,
      confirm: LabConsole.clusterName,
    });
    const unmounting = ({ operations }: Snapshot) => {
      const operation = operations.find(({ id }) => id === operationId);
      const step = operation?.steps.find(({ id }) => id === 'n1/unmount/n1');
      return step?.state === 'running' || operation?.endedAt !== undefined;
    };
    await console_.until('the quorum disk of n1 is to be unmounted', unmounting);
    await sleep(2000);
    await lab.exec('n1', ['systemctl', 'stop', 'reader.service']);
    const removal = await console_.finished(operationId);
    expect(JSON.stringify(removal.error)).toBeUndefined();
    expect(removal).toMatchObject({ kind: 'remove-cluster', state: 'done' });
    for (const name of ['n1', 'n2', 'n3']) {
      expect((await reached(idOf(name), 'bare')).sections).toEqual({});
    }
    const label = ['blkid', '--probe', '--match-tag', 'LABEL', '--output', 'value', lab.devices.spare];
    expect((await lab.exec('n1', label)).trim(), 'backups stay').toBe('minime-bd');
  });
});

/** The key with this fingerprint, in the format of known_hosts. The host name there may be hashed. */
function keyOf(knownHosts: string, fingerprint: string): string {
  const keys = knownHosts.split('\n').map((line) => line.split(' ')[2] ?? '');
  const key = keys.find((text) => {
    const digest = createHash('sha256').update(Buffer.from(text, 'base64')).digest('base64');
    return `SHA256:${digest.replace(/=+$/, '')}` === fingerprint;
  });
  if (key === undefined) throw new Error(`${fingerprint} is not in known_hosts`);
  return key;
}

/** An ed25519 key that no host has. */
function otherKey(): string {
  const blob = Buffer.concat([Buffer.from('\0\0\0\x0bssh-ed25519\0\0\0 '), Buffer.alloc(32, 7)]);
  return blob.toString('base64');
}
