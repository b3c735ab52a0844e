import { once } from 'node:events';
import { mkdtemp, rm, stat } from 'node:fs/promises';
import { createConnection, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { commandAgent, listen } from './agentSocket.ts';

let folder: string;
let path: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'minime-agent-'));
  path = join(folder, 'agent.sock');
});
afterEach(() => rm(folder, { recursive: true }));

it('has the agent carry out an order, and reports why it refuses', async () => {
  const heard: string[] = [];
  const handleCommand = async (order: string): Promise<void> => {
    heard.push(order);
    if (order === 'leave') throw new Error('I cannot.\nReally.');
  };
  const agent = await listen({ handleCommand: handleCommand, openConversation: () => undefined }, path);
  await commandAgent('start-moves', path);
  await expect(commandAgent('leave', path)).rejects.toThrow('I cannot. Really.');
  expect(heard).toEqual(['start-moves', 'leave']);
  expect((await stat(path)).mode & 0o777).toBe(0o600);
  await agent.close();
});

it('waits for an agent that is starting, even after one that was killed', async () => {
  const commanded = commandAgent('start-moves', path);
  const heard: string[] = [];
  const handleCommand = async (order: string): Promise<void> => void heard.push(order);
  const door = { handleCommand, openConversation: () => undefined };
  const agent = await listen(door, path);
  await commanded;
  // A killed agent leaves its socket behind.
  const next = await listen(door, path);
  await commandAgent('cancel-moves', path);
  expect(heard).toEqual(['start-moves', 'cancel-moves']);
  await agent.close();
  await next.close();
});

it('supports conversations, which end when the agent stops', async () => {
  const heard: string[] = [];
  const openConversation = (asked: string) => async (socket: Socket) => {
    heard.push(asked);
    socket.write('Hello.\n');
    for await (const words of socket) heard.push(String(words as Buffer));
  };
  const agent = await listen(
    { handleCommand: () => Promise.reject(new Error('no order')), openConversation: openConversation },
    path,
  );
  const socket = createConnection(path);
  // Sent in one piece: data after the first line must not be lost.
  socket.write('serve\nHow are you?');
  expect(String(await once(socket, 'data'))).toBe('Hello.\n');
  const hungUp = once(socket, 'close');
  await agent.close();
  await hungUp;
  expect(heard).toEqual(['serve', 'How are you?']);
});
