// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen, within } from '@testing-library/react';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { type FailoverRecord, summaryOf } from '../../../contract/cluster/failover.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { CLUSTER_ID } from '../../testing/fixtures/cluster.ts';
import { endedRecord, RECORD_ID, runningRecord } from '../../testing/fixtures/failoverRecords.ts';
import { failoverSection, recovered, takingOver } from '../../testing/fixtures/failovers.ts';
import { renderConsole } from '../../testing/renderConsole.tsx';
import { RecordScreen } from './RecordScreen.tsx';

vi.setConfig({ testTimeout: 60_000 });
afterEach(cleanup);

const open = async (
  snapshot: ReturnType<typeof recovered>,
  answer: () => FailoverRecord | Promise<FailoverRecord>,
) =>
  await act(async () =>
    renderConsole((cluster) => <RecordScreen cluster={cluster} id={RECORD_ID} />, snapshot, {
      'history.get': async () => ({ record: await answer() }),
    }),
  );

describe('the record of a failover', () => {
  it('shows for each VM what was planned, what happened, and why', async () => {
    await open(recovered(), endedRecord);
    const row = screen.getByRole('row', { name: /monitoring/ });
    expect(within(row).getByText('not as planned')).toBeTruthy();
    await act(async () => fireEvent.click(within(row).getByRole('button')));
    expect(screen.getByText('Cannot get interface MTU on br-lan: No such device')).toBeTruthy();
    expect(screen.getByText(/possible, but at 71.4 % load/)).toBeTruthy();
  });

  it('draws each step as wide as it took, after the step before it', async () => {
    await open(recovered(), endedRecord);
    const bars = [...document.querySelectorAll('.mm-timeline .mm-bar-part')];
    const inMs = (side) => bars.map(({ style }) => Math.round(392 * Number.parseFloat(style[side])));
    expect(inMs('width')).toEqual([11_400, 400, 300, 500, 2300, 3900, 20_400]);
    expect(inMs('left')).toEqual([0, 11_400, 11_800, 12_100, 12_600, 14_900, 18_800]);
  });

  it('explains why no host has the record, and tries again on request', async () => {
    let known = false;
    await open(recovered(), () => {
      if (known) return endedRecord();
      throw new MinimeError({ kind: 'unreachable', message: 'No host of prod-a is connected.' });
    });
    expect(screen.getByText('No host of prod-a is connected.')).toBeTruthy();
    known = true;
    await act(async () => fireEvent.click(screen.getByRole('button', { name: 'Try again' })));
    expect(screen.getByRole('region', { name: 'Timeline' })).toBeTruthy();
  });

  it('shows one in progress, however long its host takes to answer', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    await open(takingOver(), async () => {
      await new Promise((resolve) => setTimeout(resolve, 10_000));
      return runningRecord();
    });
    // In steps, so that the screen is drawn between its timers.
    for (let second = 0; second < 10; second++) await act(() => vi.advanceTimersByTimeAsync(1000));
    expect(screen.getByText('starting on kvm2')).toBeTruthy();
  });

  it('follows a failover in progress to its end', async () => {
    let record = runningRecord();
    const { bridge } = await open(takingOver(), () => record);
    expect(screen.getByText('In progress')).toBeTruthy();
    expect(screen.getByText('starting on kvm2')).toBeTruthy();
    record = endedRecord();
    const at = 0;
    await act(async () => {
      const history = { failovers: [summaryOf(record)], carriedOn: [], events: [] };
      bridge.emit('host.section', { hostId: 'kvm1', section: 'history', at, data: history });
      bridge.emit('host.section', { hostId: 'kvm1', section: 'failover', at, data: failoverSection() });
    });
    expect(screen.getByText('Completed, 3 VMs down')).toBeTruthy();
    expect(screen.queryByText('starting on kvm2')).toBeNull();
    expect(bridge.calls.filter(({ name }) => name === 'history.get').at(-1)?.input).toEqual({
      clusterId: CLUSTER_ID,
      id: RECORD_ID,
    });
  });
});
