import { createServer, type Server, type Socket } from 'node:net';

/** A disk as its guest uses it. Calls wait while the VM is halted. */
export interface Served {
  size: number;
  read(offset: number, length: number): Promise<Buffer>;
  write(offset: number, bytes: Buffer): Promise<void>;
}

const hex = (text: string): Buffer => Buffer.from(text.replaceAll(' ', ''), 'hex');
const optionGo = 7;
const commandRead = 0;
const commandWrite = 1;
const commandEnd = 2;

async function converse(socket: Socket, disk: Served): Promise<void> {
  const chunks = socket[Symbol.asyncIterator]() as AsyncIterator<Buffer, undefined>;
  let rest: Buffer = Buffer.alloc(0);
  const take = async (length: number): Promise<Buffer> => {
    const parts = [rest];
    for (let have = rest.length; have < length;) {
      const { value } = await chunks.next();
      if (value === undefined) throw new Error('QEMU has ended.');
      parts.push(value);
      have += value.length;
    }
    const all = parts.length === 1 ? rest : Buffer.concat(parts);
    rest = all.subarray(length);
    return all.subarray(0, length);
  };
  socket.write(Buffer.concat([Buffer.from('NBDMAGICIHAVEOPT'), hex('0003')]));
  await take(4);
  for (let option = 0; option !== optionGo;) {
    const head = await take(16);
    option = head.readUInt32BE(8);
    await take(head.readUInt32BE(12));
    const reply = (rest: string): boolean =>
      socket.write(Buffer.concat([hex('0003e889045565a9'), head.subarray(8, 12), hex(rest)]));
    // The size and an acknowledgement, or "not supported".
    if (option === optionGo) reply(`00000003 0000000c 0000 ${disk.size.toString(16).padStart(16, '0')} 0001`);
    reply(option === optionGo ? '00000001 00000000' : '80000001 00000000');
  }
  for (;;) {
    const head = await take(28);
    const command = head.readUInt16BE(6);
    const offset = Number(head.readBigUInt64BE(16));
    const length = head.readUInt32BE(24);
    if (command === commandEnd) return;
    if (command === commandWrite) await disk.write(offset, await take(length));
    const bytes = command === commandRead ? [await disk.read(offset, length)] : [];
    socket.write(Buffer.concat([hex('67446698 00000000'), head.subarray(8, 16), ...bytes]));
  }
}

/** QEMU reaches its disks through the host, which so can snapshot, track and halt them. */
export const serveNbd = (path: string, disk: Served): Server =>
  createServer((socket) => {
    const end = (): void => void socket.destroy();
    converse(socket.on('error', end), disk).then(end, end);
  }).listen(path);
