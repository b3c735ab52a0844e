import type RFB from '@novnc/novnc';
import { type RefObject, useEffect, useRef, useState } from 'react';
import { type ErrorInfo, toErrorInfo } from '../../../contract/errors.ts';
import { useConsoleClient } from '../../store/ConsoleContext.tsx';
import type { OpenedStream } from '../../store/streams.ts';

/** Pauses before the next attempt, in milliseconds. A VM that migrates or reboots is back within seconds. */
const retryMs = [500, 1000, 2000, 5000];

export type ScreenState =
  | { kind: 'connecting' }
  | { kind: 'shown' }
  /** Tries again soon. */
  | { kind: 'lost'; error: ErrorInfo | undefined }
  /** Trying again would not help. */
  | { kind: 'refused'; error: ErrorInfo };

export interface ScreenOptions {
  isScaled: boolean;
  isViewOnly: boolean;
}

/** Shows the screen of a VM in `frame`. Reconnects automatically while the VM runs on that host. */
export function useScreen(
  frame: RefObject<HTMLElement | null>,
  { hostId, uuid }: { hostId: string; uuid: string },
  { isScaled, isViewOnly }: ScreenOptions,
): { state: ScreenState; rfb: RFB | null; retry: () => void } {
  const { openStream } = useConsoleClient();
  const [state, setState] = useState<ScreenState>({ kind: 'connecting' });
  const [rfb, setRfb] = useState<RFB | null>(null);
  const [attempt, setAttempt] = useState(0);
  /** Number of failures in a row. */
  const failures = useRef(0);

  useEffect(() => {
    const end = new AbortController();
    let channel: RfbChannel | undefined;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const onEnd = (error: ErrorInfo | undefined) => {
      if (end.signal.aborted) return;
      if (error !== undefined && isFinal(error)) {
        setState({ kind: 'refused', error });
        return;
      }
      setState({ kind: 'lost', error });
      timer = setTimeout(
        () => setAttempt((before) => before + 1),
        retryMs[Math.min(failures.current, retryMs.length - 1)],
      );
      failures.current += 1;
    };
    const connect = async () => {
      // Loaded on first use, because it takes a moment to detect what the browser supports.
      const { default: Client } = await import('@novnc/novnc');
      const target = frame.current;
      if (end.signal.aborted || target === null) return;
      // The VM may have migrated while it was shown.
      setState((before) => (before.kind === 'shown' ? { kind: 'connecting' } : before));
      const stream = openStream(
        'vm.screen',
        { hostId, uuid },
        {
          onOpen() {
            channel = new RfbChannel(stream);
            const client = new Client(target, channel);
            client.background = 'transparent';
            client.addEventListener('connect', () => {
              failures.current = 0;
              setState({ kind: 'shown' });
            });
            setRfb(client);
          },
          onData(data, taken) {
            channel?.onmessage?.({ data });
            taken();
          },
          onClose(error) {
            channel?.close();
            onEnd(error);
          },
        },
      );
      end.signal.addEventListener('abort', () => {
        stream.close();
        channel?.close();
      });
    };
    connect().catch((error: unknown) => onEnd(toErrorInfo(error)));
    return () => {
      end.abort();
      clearTimeout(timer);
      setRfb(null);
    };
  }, [frame, openStream, hostId, uuid, attempt]);

  useEffect(() => {
    if (rfb !== null) adjust(rfb, { isScaled, isViewOnly });
  }, [rfb, isScaled, isViewOnly]);

  const retry = () => {
    setState({ kind: 'connecting' });
    setAttempt((before) => before + 1);
  };
  return { state, rfb, retry };
}

function adjust(rfb: RFB, { isScaled, isViewOnly }: ScreenOptions): void {
  rfb.scaleViewport = isScaled;
  rfb.viewOnly = isViewOnly;
}

const finalKinds: readonly ErrorInfo['kind'][] = [
  'unsupported',
  'not-found',
  'not-permitted',
  'protocol-mismatch',
  'invalid-input',
  'busy',
  'internal',
];
const isFinal = ({ kind }: ErrorInfo): boolean => finalKinds.includes(kind);

/** Presents an open stream to noVNC as a WebSocket. */
class RfbChannel {
  binaryType = 'arraybuffer';
  readonly protocol = '';
  readyState: 'open' | 'closed' = 'open';
  onopen: (() => void) | null = null;
  onmessage: ((message: { data: Uint8Array }) => void) | null = null;
  onclose: ((event: object) => void) | null = null;
  onerror: ((event: object) => void) | null = null;
  readonly #stream: OpenedStream;

  constructor(stream: OpenedStream) {
    this.#stream = stream;
  }

  send(data: Uint8Array): void {
    this.#stream.write(data);
  }

  /** Also called when the other side has closed the stream. */
  close(): void {
    if (this.readyState === 'closed') return;
    this.readyState = 'closed';
    this.#stream.close();
    this.onclose?.({});
  }
}
