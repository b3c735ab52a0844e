// The process of one simulated host. usage: hostd.cjs SITE HOST. It prints a line once the host answers.
import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { deserialize, serialize } from 'node:v8';
import { serveCommands } from './commands/server.ts';
import { applySwitches, type Control, control } from './control.ts';
import { changed, folder, record, saveToBootBank } from './host.ts';
import { mountDatastores } from './storage/datastores.ts';
import { releaseLocksOfLastBoot, setSilent } from './storage/locks.ts';
import { loadAndAutostart } from './vms/inventory.ts';

async function obey(socket: Socket): Promise<void> {
  socket.on('error', () => socket.destroy());
  try {
    const request = await buffer(socket.iterator({ destroyOnReturn: false }));
    const [name, args] = deserialize(request) as [keyof Control, unknown[]];
    socket.end(serialize({ result: await (control[name] as (...all: unknown[]) => unknown)(...args) }));
  } catch (error) {
    socket.end(serialize({ error: (error as Error).message }));
  }
}

async function boot(): Promise<void> {
  if (record.switches.losesUnsavedSettings) Object.assign(record, record.saved);
  saveToBootBank();
  releaseLocksOfLastBoot();
  setSilent(record.storageLost);
  mountDatastores();
  void loadAndAutostart();
  serveCommands();
  await applySwitches();
  const server = createServer({ allowHalfOpen: true }, (socket) => void obey(socket));
  await once(server.listen(`${folder}/run/control`), 'listening');
  // Figures such as free space change without an event.
  setInterval(changed, 5000);
  // Outside a lab, nothing else would end a host whose test was killed.
  if (record.address === '127.0.0.1') process.stdin.on('end', () => process.exit()).resume();
  process.stdout.write('up\n');
}

void boot();
