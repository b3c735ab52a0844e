import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { apiServer } from './api/server.ts';
import { at, certificate, counts, record, switches, until } from './host.ts';
import { serveNfc } from './nfc/authd.ts';

const api = apiServer();
const apiSockets = new Set<Socket>();

/** One sshd for each connection, as on ESXi. */
function serveSsh(socket: Socket): void {
  counts.sshConnections++;
  const argv = [at(''), '/bin/sshd', '-i', '-E', '/var/log/auth.log'];
  spawn('/usr/sbin/chroot', argv, { stdio: [socket.setNoDelay(), socket, 'ignore'], env: {} });
  socket.destroy();
}

function serveApi(socket: Socket): void {
  apiSockets.add(socket.setNoDelay().once('close', () => apiSockets.delete(socket)));
  api.emit('connection', socket);
}

const listener = (serve: (socket: Socket) => unknown): Server =>
  createServer({ pauseOnConnect: true }, (socket) => {
    socket.on('error', () => socket.destroy());
    void until(() => !record.isolated).then(() => serve(socket));
  });

const servers = { ssh: listener(serveSsh), api: listener(serveApi), nfc: listener(serveNfc) };

/** Only those of this host: it has its own process numbers. */
function signalSshds(signal: NodeJS.Signals): void {
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    try {
      if (readFileSync(`/proc/${pid}/comm`, 'utf8').startsWith('sshd')) process.kill(Number(pid), signal);
    } catch (error) {
      if (!['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
    }
  }
}

/** Opens and closes the ports as the switches say. */
export async function applyNetwork(): Promise<void> {
  for (const name of ['ssh', 'api', 'nfc'] as const) {
    const server = servers[name];
    const isWanted = name === 'api' || switches[name];
    if (isWanted && !server.listening)
      await once(server.listen(record.ports[name], record.address), 'listening');
    if (!isWanted && server.listening) server.close();
  }
  api.setSecureContext(certificate());
  if (!switches.ssh) signalSshds('SIGKILL');
  signalSshds(record.isolated ? 'SIGSTOP' : 'SIGCONT');
}

export function dropConnections(): void {
  for (const socket of apiSockets) socket.destroy();
  signalSshds('SIGKILL');
}
