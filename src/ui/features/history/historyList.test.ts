import { describe, expect, it } from 'vitest';
import type { ClusterEvent } from '../../../contract/cluster/events.ts';
import { downSince } from '../../../contract/cluster/failover.ts';
import type { Failover } from '../../../health/site/failovers.ts';
import { endedRecord } from '../../testing/fixtures/failoverRecords.ts';
import { failedOver } from '../../testing/fixtures/failovers.ts';
import { eventStatus } from './eventWords.ts';
import { historyRows, inView, matches } from './historyList.ts';
import { totalMs } from './record/steps.ts';
import type { HistoryView } from './texts.ts';

const failover = (begun: number, part: Partial<Failover> = {}): Failover => ({
  id: `f${begun}`,
  kind: 'failover',
  failed: ['n1'],
  owner: 'n2',
  begun,
  ended: begun + 1,
  state: 'ended',
  counts: { total: 1, running: 1, down: 0, refused: 0 },
  ...part,
});
const event = (at: number, part: Partial<ClusterEvent> = {}): ClusterEvent => ({
  id: `e${at}`,
  kind: 'policy-changed',
  at,
  changedAt: at,
  severity: 'info',
  notedBy: 'n3',
  by: 'anna@desk',
  text: 'The policy was changed.',
  details: ['web-1: Normal, place 3 → First, place 1'],
  ...part,
});

describe('the history', () => {
  const rows = historyRows(
    [failover(50), failover(10, { state: 'running' }), failover(20, { kind: 'rejoin' })],
    [event(30), event(40, { kind: 'link-lost' })],
  );

  it('measures a failover from the loss of the host, like its record', () => {
    const { failovers } = failedOver().hosts[0]?.sections.history ?? { failovers: [] };
    const took = failovers.map((one) => (one.ended ?? 0) - downSince(one));
    expect(took[0]).toBe(totalMs(endedRecord()));
  });

  it('starts with failovers in progress, and lists everything else by time', () => {
    expect(rows.map(({ at }) => at)).toEqual([10, 50, 40, 30, 20]);
  });

  it.each<[HistoryView, number[]]>([
    ['all', [10, 50, 40, 30, 20]],
    ['failovers', [10, 50]],
    ['rejoins', [20]],
    ['not-all', []],
    ['hosts', [40]],
    ['changes', [30]],
  ])('shows %s', (view, expected) => {
    expect(rows.filter((row) => inView(row, view)).map(({ at }) => at)).toEqual(expected);
  });

  it('is searched in all its text, for all words', () => {
    const found = (words: string) => rows.filter((row) => matches(row, words)).map(({ at }) => at);
    expect(found('anna WEB-1')).toEqual([40, 30]);
    expect(found('anna web-2')).toEqual([]);
    expect(found('failover n2')).toEqual([10, 50]);
  });
});

describe('an outage', () => {
  it('is ongoing until it ends, and then no longer an alarm', () => {
    const lost = event(1000, { kind: 'link-lost', severity: 'warning', count: 3 });
    expect(eventStatus(lost)).toEqual({ tone: 'warning', word: 'Ongoing, 3 times' });
    expect(eventStatus({ ...lost, until: 43_000 })).toEqual({
      tone: 'info',
      word: 'Lasted 42.0 s, 3 times',
    });
  });
});
