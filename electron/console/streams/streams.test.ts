import { PassThrough } from 'node:stream';
import { setImmediate as turn } from 'node:timers/promises';
import pino from 'pino';
import { describe, expect, it, vi } from 'vitest';
import { STREAM_WINDOW } from '../../../src/contract/console-api/outflow.ts';
import type { StreamReply } from '../../../src/contract/console-api/stream.ts';
import { MinimeError } from '../../../src/contract/errors.ts';
import { journalArguments } from './journal.ts';
import { consoleFailure } from './openers.ts';
import type { HostStream } from './pageStream.ts';
import { createStreams, type StreamOpeners } from './streams.ts';

const logger = pino({ level: 'silent' });
const size = { columns: 80, rows: 24 };
const terminal = { type: 'open', id: 1, name: 'host.terminal', input: { hostId: 'h1', size } };

/** A page, and a host that echoes its input. */
function connected(open?: StreamOpeners['host.terminal']) {
  const stream = new PassThrough();
  let end: (how: { error?: { kind: 'unreachable'; message: string } }) => void = () => undefined;
  const host = {
    stream,
    closed: new Promise<Awaited<HostStream['closed']>>((resolve) => {
      end = resolve;
    }),
    close: vi.fn<() => void>(() => {
      stream.end();
      end({});
    }),
    resize: vi.fn<NonNullable<HostStream['resize']>>(),
  };
  const unexpected = () => Promise.reject(new Error('not part of this test'));
  const openers: StreamOpeners = {
    'vm.screen': unexpected,
    'vm.console': unexpected,
    'host.log': unexpected,
    'host.terminal': open ?? (() => Promise.resolve(host)),
  };
  const replies: StreamReply[] = [];
  const peer = createStreams(openers, logger)((reply) => replies.push(reply));
  const received = () =>
    replies.reduce((sum, reply) => sum + (reply.type === 'data' ? reply.data.length : 0), 0);
  return { peer, host, replies, received, end: (how: Parameters<typeof end>[0]) => end(how) };
}

const types = (replies: readonly StreamReply[]) => replies.map(({ type }) => type);

describe('a stream of a page', () => {
  it('carries bytes both ways, and the terminal size, until the page closes it', async () => {
    const { peer, host, replies } = connected();
    peer.receive(terminal);
    await turn();
    peer.receive({ type: 'data', id: 1, data: Uint8Array.of(1, 2, 3) });
    peer.receive({ type: 'resize', id: 1, size: { columns: 100, rows: 30 } });
    await turn();
    expect(replies).toContainEqual({ type: 'data', id: 1, data: Uint8Array.of(1, 2, 3) });
    expect(replies).toContainEqual({ type: 'taken', id: 1, bytes: 3 });
    expect(host.resize).toHaveBeenCalledWith({ columns: 100, rows: 30 });
    peer.receive({ type: 'close', id: 1 });
    await turn();
    expect(host.close).toHaveBeenCalled();
    expect(replies.at(-1)).toEqual({ type: 'closed', id: 1 });
  });

  it('waits for a slow page, and ends only when everything was sent', async () => {
    const { peer, host, replies, received, end } = connected();
    peer.receive(terminal);
    await turn();
    host.stream.end(Buffer.alloc(3 * STREAM_WINDOW));
    end({ error: { kind: 'unreachable', message: 'The connection to n1 was lost.' } });
    for (let each = 0; each < 50; each++) await turn();
    expect(received()).toBe(STREAM_WINDOW);
    expect(types(replies)).not.toContain('closed');
    for (let each = 0; each < 200; each++) {
      peer.receive({ type: 'taken', id: 1, bytes: STREAM_WINDOW / 16 });
      await turn();
    }
    expect(received()).toBe(3 * STREAM_WINDOW);
    expect(replies.at(-1)).toMatchObject({ type: 'closed', error: { kind: 'unreachable' } });
  });

  it('ends with its page, even while it is being opened', async () => {
    let signal: AbortSignal | undefined;
    const { peer, replies } = connected((_input, given) => {
      signal = given;
      return new Promise(() => undefined);
    });
    peer.receive(terminal);
    await turn();
    peer.end();
    expect(signal?.aborted).toBe(true);
    expect(replies).toEqual([]);
  });

  it('reports why it cannot be opened, and ignores invalid requests', async () => {
    const { peer, replies } = connected(() =>
      Promise.reject(new MinimeError({ kind: 'busy', message: 'Too many.' })),
    );
    peer.receive('nonsense');
    peer.receive({ type: 'data', id: 7, data: Uint8Array.of(1) });
    peer.receive({ ...terminal, name: 'toString' });
    peer.receive({ ...terminal, id: 2, input: { hostId: 'h1', size: { columns: 0, rows: 1 } } });
    peer.receive({ ...terminal, id: 3 });
    await turn();
    const kinds = replies.map((reply) => (reply.type === 'closed' ? reply.error?.kind : reply.type));
    expect(kinds).toEqual(['unsupported', 'invalid-input', 'busy']);
  });
});

describe('commands on hosts', () => {
  it('limit the journal to the selected entries', () => {
    const chosen = journalArguments({ group: 'cluster', priority: 4, since: 'boot' });
    expect(chosen).toContain('--priority=4');
    expect(chosen).toContain('--boot');
    expect(chosen).toContain('_SYSTEMD_UNIT=pacemaker.service');
    expect(chosen.join(' ')).not.toContain('libvirtd');
    expect(journalArguments({ group: 'all', priority: 7, since: 'day' }).at(-1)).toBe('--since=-1d');
  });

  it('report why a serial console has closed', () => {
    const failed = (cause: string) =>
      consoleFailure({ kind: 'tool-failed', message: 'sh ended.', cause }, 'web-1');
    expect(failed('error: operation failed: Active console session exists for this domain').kind).toBe(
      'busy',
    );
    expect(failed('error: internal error: cannot find character device <null>').message).toBe(
      'web-1 has no serial console.',
    );
    const lost = { kind: 'unreachable' as const, message: 'The connection to n1 was lost.' };
    expect(consoleFailure(lost, 'web-1')).toBe(lost);
  });
});
