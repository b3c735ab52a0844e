import { describe, expect, test } from 'vitest';
import { accountOf } from '../../../src/host/adapters/vmware/ssh/credentials.ts';
import { readChannels } from '../../../src/host/cluster/notify/settings.ts';
import { kvmMoves, vmwareSettings } from '../../../src/host/cluster/vmware-access/settings.ts';
import type { Host } from '../../../src/host/host.ts';
import { failoverCommands } from '../../../src/host/vmware/failover/commands.ts';
import { Journal } from '../../../src/host/vmware/failover/journal.ts';
import { toStored } from '../../../src/host/vmware/failover/state.ts';
import { KeptFiles } from '../../../src/host/vmware/keptFiles.ts';
import { lost } from '../lost.ts';
import { stateFolder, VmwareFixture } from './vmwareFixture.ts';

const documents = { vmware: vmwareSettings, 'kvm-moves': kvmMoves, 'esxi-orders': failoverCommands };

describe.each(VmwareFixture.all().map((one) => [one.facts.release, one] as const))(
  'what %s stored of VMware',
  (_release, fixture) => {
    const { facts, login, engine } = fixture;
    const log = { error: (details: object) => expect.fail(JSON.stringify(details)) };
    const host = { engine, log, clusterKey: async () => login.clusterKey } as unknown as Host;
    const kept = `${stateFolder}/vmware`;
    const disk = {
      folder: fixture.path(kept),
      home: 'embedded-1',
      clusterId: login.clusterId,
      key: login.clusterKey,
    };
    const signed = (path: string) =>
      fixture.json<{ body: { value: { state?: object } } }>(`${kept}/${path}`).body.value;

    test('the derived account, without which every ESXi host locks Minime out', () => {
      const { hostKey, ...account } = facts.esxiAccount;
      expect(accountOf(login, { hostKey })).toMatchObject(account);
    });

    test('the sealed SMTP password and addresses', async () => {
      expect(lost(await readChannels(host), facts.notificationSecrets)).toEqual([]);
    });

    const stored = Object.entries(documents).flatMap(([name, document]) =>
      fixture
        .names(`${stateFolder}/documents`)
        .filter((file) => file.replace(/-\d+$/, '') === name)
        .map((file) => ({ file, document })),
    );
    test.each(stored)('the document $file', async ({ file, document }) => {
      expect(lost(await document.read(engine), fixture.json(`${stateFolder}/documents/${file}`))).toEqual([]);
    });

    test.each(['esxi-1', 'esxi-2'])('the last state and the .vmx files of %s', async (name) => {
      const files = new KeptFiles(disk, name);
      expect(lost(await files.lastState(), signed(`${name}/state.json`).state)).toEqual([]);
      const copies = fixture
        .names(`${kept}/${name}`)
        .filter((file) => !['state.json', 'seen.json'].includes(file));
      const seen = `${name}/seen.json`;
      expect(await files.lastSeen()).toBe(fixture.has(`${kept}/${seen}`) ? signed(seen).at : undefined);
      expect(copies).not.toEqual([]);
      for (const file of copies)
        expect(lost(await files.vmx(file.replace('.json', '')), signed(`${name}/${file}`))).toEqual([]);
    });

    test('the journal of the failover', async () => {
      // The journal keeps its stamp to itself.
      const { stamp: _stamp, ...state } = signed('_failover.json');
      expect(lost(toStored((await Journal.open(host, disk, [], undefined)).failover), state)).toEqual([]);
    });
  },
);
