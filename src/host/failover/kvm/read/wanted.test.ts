import { describe, expect, it } from 'vitest';
import { initialPolicy } from '../../../../contract/cluster/policy.ts';
import type { JournalEvent } from '../../../cluster/quorum-disk/journalEvents.ts';
import { type JournalState, replay } from '../../../cluster/quorum-disk/replay.ts';
import { readHomes } from './wanted.ts';

const vm = { uuid: 'u', name: 'web', memory: 1, vcpus: 1 };

it('reports a failed start once, even if the journals of two homes have it', () => {
  const attempts = [
    { host: 'n3', startedAt: 1, endedAt: 2, outcome: 'failed' as const, reason: 'No bridge.' },
  ];
  const vms = new Map([['u', { ...vm, attempts, deaths: [], state: 'free' as const }]]);
  const journal = { planned: new Map(), vms } as unknown as JournalState;
  const definition = { ...vm, state: 'good' as const, autostart: false, savedAt: 1, file: Buffer.from('') };
  const views = ['n1', 'n2'].map((home) => ({
    home,
    definitions: [definition],
    record: { state: 'good' as const, value: { format: 1 as const, bootId: 'b', at: 1, vms: [vm] } },
    moved: [],
    guests: new Map<string, string>(),
    journal,
    withoutRecord: 'all' as const,
  }));
  const [read] = readHomes(views, initialPolicy).vms;
  expect(read?.attempts).toEqual(attempts);
  expect(read?.excluded).toEqual([{ host: 'n3', reason: 'its start there failed (No bridge)' }]);
});

it('does not report a start that continued after the VM was handed over', () => {
  const ran = { host: 'n3', startedAt: 1, endedAt: 2, outcome: 'running' as const };
  const attempts = [ran, { host: 'n4', startedAt: 5 }];
  const vms = new Map([['u', { ...vm, attempts, deaths: [], state: 'starting' as const, handedTo: 'n3' }]]);
  const view = {
    home: 'n1',
    definitions: [],
    record: { state: 'missing' as const },
    moved: [],
    guests: new Map<string, string>(),
    journal: { planned: new Map(), vms } as unknown as JournalState,
    withoutRecord: 'none' as const,
  };
  expect(readHomes([view], initialPolicy).vms).toMatchObject([{ phase: 'handed', attempts: [ran] }]);
});

describe.each(['failover', 'rejoin'])('a journal of a %s that was begun again', (kind) => {
  const read = (event: JournalEvent) => {
    const begun = { what: 'begun', owner: 'n2', kind, homes: ['n1'], loss: '' } as JournalEvent;
    const view = {
      home: 'n1',
      definitions: [],
      record: { state: 'good' as const, value: { format: 1 as const, bootId: 'b', at: 1, vms: [] } },
      moved: [{ uuid: 'u', name: 'web', to: 'n3', at: 2, state: 'away' as const }],
      guests: new Map<string, string>(),
      journal: replay([begun, event].map((event) => ({ id: 'i', at: 3, event }))),
      withoutRecord: 'none' as const,
    };
    return readHomes([view], initialPolicy).vms;
  };

  it('does not bring back a VM that has left the disk, because a host once died with it', () =>
    expect(read({ what: 'host-died', uuid: 'u', host: 'n2', diedAt: 1 })).toEqual([]));

  it('still has the name of a VM that has left only this disk', () =>
    expect(read({ what: 'elsewhere', uuid: 'u', host: 'n3' })).toMatchObject([{ name: 'web' }]));
});
