import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type MachineName, poisonPill, type Room } from './hardware.ts';
import type { MachineImage } from './image.ts';
import { loginKey, Machine, makeKey } from './machine.ts';

export interface Machines extends Record<MachineName, Machine> {
  room: Room;
  /** The ends of the consoles and of the hosts' journals, to explain a failure. */
  logs(): Promise<string>;
  /** Switches all off, and removes their files. */
  remove(): Promise<void>;
}

/** Two hosts and their NFS server, cabled and switched off. */
export async function makeMachines(image: MachineImage): Promise<Machines> {
  const folder = await mkdtemp(join(tmpdir(), 'minime-machines-'));
  const removeFiles = (): Promise<void> => rm(folder, { recursive: true, force: true });
  try {
    const room = { folder, image, ...(await freePorts()) };
    await makeKey(loginKey(room));
    await writeFile(join(folder, poisonPill.file), Buffer.alloc(10 * 2 ** 20));
    const all = {
      nas: await Machine.make('nas', room),
      n1: await Machine.make('n1', room),
      n2: await Machine.make('n2', room),
    };
    const remove = async (): Promise<void> => {
      await Promise.all(Object.values(all).map((machine) => machine.cutPower()));
      await removeFiles();
    };
    const logs = async (): Promise<string> => (await Promise.all(Object.values(all).map(logsOf))).join('\n');
    return { ...all, room, logs, remove };
  } catch (error) {
    await removeFiles();
    throw error;
  }
}

async function logsOf(machine: Machine): Promise<string> {
  const hasJournal = machine.isOn && machine.name !== 'nas';
  const journal = hasJournal ? (await machine.run('journalctl --quiet --lines=150')).stdout : '';
  return `--- ${machine.name}\n${machine.console(15)}\n${journal}`;
}

/** All are held until the last is found, so that they differ. */
async function freePorts(): Promise<Pick<Room, 'sshPorts' | 'cables'>> {
  const held: { close(): unknown }[] = [];
  const tcp = async (): Promise<number> => {
    const server = createServer().listen(0, '127.0.0.1');
    held.push(server);
    await once(server, 'listening');
    return (server.address() as AddressInfo).port;
  };
  const udp = async (): Promise<number> => {
    const socket = createSocket('udp4').bind(0, '127.0.0.1');
    held.push(socket);
    await once(socket, 'listening');
    return socket.address().port;
  };
  const cable = async () => [await udp(), await udp()] as const;
  try {
    return {
      sshPorts: { nas: await tcp(), n1: await tcp(), n2: await tcp() },
      cables: { heartbeat: await cable(), n1: await cable(), n2: await cable() },
    };
  } finally {
    for (const one of held) one.close();
  }
}
