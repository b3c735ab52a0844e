import { connect, type Socket } from 'node:net';
import { bounded, type Errors, errorsOf } from './errors.ts';
import { Incoming } from './incoming.ts';
import * as nbd from './protocol.ts';

/** A server that does not answer a request for this long hangs, for example on dead storage. */
export const silenceMs = 60_000;
/** What comes before the data in a structured reply. */
const headBytes = 28;

export interface NbdExport {
  socket: string;
  name: string;
  /** What the export is, for messages: "the disk vda". */
  what: string;
  /** Metadata context that `status` queries: "base:allocation", "qemu:dirty-bitmap:NAME". */
  context?: string | undefined;
}

/** An open connection to an export, ready for requests. */
export interface Connection {
  socket: Socket;
  incoming: Incoming;
  errors: Errors;
  /** Of the export, in bytes. */
  size: number;
  /** True if the server reports extents in the requested metadata context. */
  hasContext: boolean;
  /** Of each request to read. */
  readFlags: number;
}

/**
 * Rejects with `unreachable` if no server listens there, with `not-found` if there is no such export or
 * context.
 */
export async function connectTo(from: NbdExport): Promise<Connection> {
  const incoming = new Incoming();
  const head = Buffer.allocUnsafe(headBytes);
  // The kernel puts the data of a disk straight where it is wanted.
  const buffer = (): Buffer => forSocket(incoming.place(headBytes)) ?? head;
  const callback = (length: number, into: Uint8Array): boolean => {
    if (into === head) incoming.push(head.subarray(0, length));
    else incoming.filled(length);
    return true;
  };
  const socket = connect({ path: from.socket, onread: { buffer, callback } });
  const errors = errorsOf(from.what);
  socket.on('error', (error) => incoming.fail(errors.lost(error.message)));
  socket.on('close', () => incoming.fail(errors.lost('it closed the connection')));
  const onSilence = (): void => incoming.fail(errors.lost('it does not answer'));
  socket.setTimeout(silenceMs).on('timeout', onSilence);
  const channel = { socket, incoming, errors };
  try {
    const facts = await negotiate(channel, from);
    // From here on, silence is an error only while a request is pending.
    socket.off('timeout', onSilence);
    return { ...channel, ...facts };
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

const neverDetached = new ArrayBuffer(0);

/**
 * After each read, Node 26.15 asks the `buffer` of the next view whether it is detached. For memory that threads share, that
 * throws, and ends the process. So such a view names another one. The read itself does not use this property.
 */
const forSocket = (view: Buffer | undefined): Buffer | undefined =>
  view?.buffer instanceof SharedArrayBuffer
    ? Object.defineProperty(view, 'buffer', { value: neverDetached })
    : view;

async function negotiate(
  { socket, incoming, errors }: Pick<Connection, 'socket' | 'incoming' | 'errors'>,
  { name, context }: NbdExport,
): Promise<Pick<Connection, 'size' | 'hasContext' | 'readFlags'>> {
  const greeting = await incoming.take(18);
  if (greeting.readBigUInt64BE(0) !== nbd.magic.greeting || greeting.readBigUInt64BE(8) !== nbd.magic.option)
    throw errors.lost('it does not speak the NBD protocol');
  socket.write(nbd.encodeNumber(nbd.clientFlags));
  const ask = async (option: number, data: Buffer): Promise<Map<number, Buffer>> => {
    socket.write(nbd.encodeOption(option, data));
    const replies = new Map<number, Buffer>();
    for (;;) {
      const header = await incoming.take(20);
      const type = header.readUInt32BE(12);
      const payload = await incoming.take(bounded(header.readUInt32BE(16), errors));
      if (header.readBigUInt64BE(0) !== nbd.magic.optionReply)
        throw errors.lost('it does not speak the NBD protocol');
      if ((type & nbd.refusedBit) !== 0) throw errors.notOffered(payload.toString());
      if (type === nbd.optionReplies.ack) return replies;
      // Of the information about the export, only its size matters here.
      if (type !== nbd.optionReplies.info || payload.readUInt16BE(0) === nbd.infoExport)
        replies.set(type, payload);
    }
  };
  if (context !== undefined) {
    await ask(nbd.options.structuredReply, Buffer.alloc(0));
    const query = [nbd.encodeText(name), nbd.encodeNumber(1), nbd.encodeText(context)];
    const contexts = await ask(nbd.options.setMetaContext, Buffer.concat(query));
    if (!contexts.has(nbd.optionReplies.metaContext)) throw errors.notOffered(`it has no context ${context}`);
  }
  const facts = await ask(nbd.options.go, Buffer.concat([nbd.encodeText(name), Buffer.alloc(2)]));
  const info = facts.get(nbd.optionReplies.info);
  if (info === undefined) throw errors.lost('it does not say how large the export is');
  // Otherwise QEMU searches each read for holes.
  const readFlags = (info.readUInt16BE(10) & nbd.offersUnfragmented) === 0 ? 0 : nbd.unfragmentedFlag;
  return { size: Number(info.readBigUInt64BE(2)), hasContext: context !== undefined, readFlags };
}
