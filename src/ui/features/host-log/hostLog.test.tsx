// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen } from '@testing-library/react';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { healthy } from '../../testing/fixtures/scenarios.ts';
import { renderConsole } from '../../testing/renderConsole.tsx';
import { HostLogScreen } from './HostLogScreen.tsx';
import { logText } from './logWords.ts';
import { withMore } from './useHostLog.ts';

vi.setConfig({ testTimeout: 60_000 });
afterEach(cleanup);

const entry = (id: number, text: string) =>
  `${JSON.stringify({ __CURSOR: `i=${id}`, __REALTIME_TIMESTAMP: `${id}000000`, MESSAGE: text, SYSLOG_IDENTIFIER: 'sbd' })}\n`;

it('shows the newest entry first, finds words, and reads the log again for another severity', async () => {
  const { bridge } = await act(async () => await renderConsole(<HostLogScreen hostId="kvm2" />, healthy()));
  const open = () => bridge.streamRequests.filter((request) => request.type === 'open');
  const id = open().at(-1)?.id ?? 0;
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const say = async (text: string) =>
    await act(async () => {
      bridge.replyStream({ type: 'data', id, data: new TextEncoder().encode(text) });
      await vi.advanceTimersByTimeAsync(250);
    });
  await act(async () => bridge.replyStream({ type: 'opened', id }));
  const all = entry(1, 'disk is slow') + entry(2, 'disk answers again');
  // The data ends in the middle of an entry.
  await say(all.slice(0, 150));
  await say(all.slice(150));
  const texts = () => screen.getAllByRole('row').map(({ textContent }) => textContent ?? '');
  expect(texts()[1]).toContain('answers again');
  expect(texts()[2]).toContain('slow');

  fireEvent.change(screen.getByLabelText('Filter by words'), { target: { value: 'SLOW sbd' } });
  expect(texts()).toHaveLength(2);
  await act(async () => {
    fireEvent.change(screen.getByLabelText('Severity'), { target: { value: '3' } });
  });
  expect(open().at(-1)).toMatchObject({ name: 'host.log', input: { query: { priority: 3 } } });
});

it('does not claim that a host which is not connected has no entries', async () => {
  const { bridge } = await act(async () => await renderConsole(<HostLogScreen hostId="kvm2" />, healthy()));
  const id = bridge.streamRequests.findLast((request) => request.type === 'open')?.id ?? 0;
  const error = { kind: 'unreachable' as const, message: 'kvm2 is not connected.' };
  await act(async () => bridge.replyStream({ type: 'closed', id, error }));
  expect(screen.getByText('The log appears here as soon as kvm2 is connected.')).toBeTruthy();
});

it('does not repeat entries that a new connection sends again', () => {
  const line = { id: 'a', at: 0, priority: 6, source: 'sbd', text: 'one\ntwo' };
  expect(withMore([line], [line, { ...line, id: 'b' }])).toHaveLength(2);
  expect(logText([line])).toBe('1970-01-01T00:00:00.000Z sbd: one\n    two\n');
});
