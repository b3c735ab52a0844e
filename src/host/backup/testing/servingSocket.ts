import { mkdir } from 'node:fs/promises';
import { createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { serveVm } from '../restore/kvm/served/serveVm.ts';
import type { Storage } from '../targets/openRepository.ts';

/** Serves restore points to VMs as systemd does: anew for each connection. Resolves with what ends that. */
export async function listenForVms(storage: Storage): Promise<() => Promise<void>> {
  const clients: Socket[] = [];
  const server = createServer((client) => {
    clients.push(client);
    serveVm(storage, { input: client, output: client }).catch(() => client.destroy());
  });
  const { run } = storage.host.paths;
  await mkdir(run, { recursive: true });
  await new Promise<void>((resolve) => server.listen(join(run, 'restore-points.sock'), resolve));
  return async () => {
    for (const client of clients) client.destroy();
    await new Promise((resolve) => server.close(resolve));
  };
}
