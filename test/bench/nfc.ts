import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { ChildRunner } from '../../src/host/adapters/linux/runner/childRunner.ts';
import { esxiHost } from '../../src/host/adapters/vmware/esxi/esxiHost.ts';
import { publicKeyOf } from '../../src/host/adapters/vmware/ssh/credentials.ts';
import { MiB } from '../../src/util/units.ts';
import { EsxiSite } from '../lab/esxi/site.ts';

const diskMib = 1024;

/** Sends a file over TLS to whoever connects, and prints its port. */
const plainServer = `
const fs = require('node:fs');
const [folder, file] = process.argv.slice(1);
const keys = { key: fs.readFileSync(folder + '/rui.key'), cert: fs.readFileSync(folder + '/rui.crt') };
const server = require('node:tls').createServer(keys, (socket) => fs.createReadStream(file, { highWaterMark: 2 ** 20 }).pipe(socket));
server.listen(0, '127.0.0.1', () => console.log(server.address().port));`;

async function rateOf(read: () => Promise<unknown>): Promise<number> {
  const start = performance.now();
  await read();
  return diskMib / ((performance.now() - start) / 1000);
}

/** MiB per second at which one disk is read over NFC, and its file over plain TLS, in turns on loopback. */
export async function nfcAgainstTls(rounds: number): Promise<{ nfcRate: number; tlsRate: number }[]> {
  const [site, folder] = await Promise.all([EsxiSite.start(), mkdtemp(join(tmpdir(), 'minime-nfc-'))]);
  const host = site.host('e1');
  const login = { clusterId: 'bench', clusterKey: randomBytes(32) };
  const { name, address, sshPort, apiPort } = host;
  const hostKey = host.hostKey.split(' ').slice(0, 2).join(' ');
  const esxi = esxiHost({ name, address, sshPort, apiPort, hostKey }, login, {
    runner: new ChildRunner(),
    folder,
  });
  const { id, disks } = await host.addVm({ name: 'bench', disks: [{ sizeMiB: diskMib }] });
  const file = disks['scsi0:0'] ?? '';
  const files = [host.file('/etc/vmware/ssl'), host.file(file.replace('.vmdk', '-flat.vmdk'))];
  const server = spawn(process.execPath, ['--eval', plainServer, ...files], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  try {
    const port = Number(String((await once(server.stdout, 'data'))[0]));
    for (let at = 0; at < diskMib; at += 16)
      await host.write('bench', 'scsi0:0', at * MiB, randomBytes(16 * MiB));
    host.authorize(publicKeyOf(login));
    await esxi.setUp();
    await esxi.snapshot(id, 'bench', false);
    const overNfc = async (): Promise<void> => {
      const disk = await esxi.openDisk(id, file);
      let next = 0;
      // As a backup does, each of the reads in flight keeps its buffer.
      const read = async (buffer: Buffer): Promise<void> => {
        while (next < diskMib) await disk.read(next++ * MiB, MiB, buffer);
      };
      await Promise.all(Array.from({ length: 8 }, () => read(Buffer.alloc(MiB))));
      await disk.close();
    };
    const overTls = () =>
      once(connect({ host: '127.0.0.1', port, rejectUnauthorized: false }).resume(), 'end');
    const rates = [];
    for (let round = 0; round < rounds; round++)
      rates.push({ nfcRate: await rateOf(overNfc), tlsRate: await rateOf(overTls) });
    return rates;
  } finally {
    server.kill();
    await esxi.close();
    await Promise.all([site.stop(), rm(folder, { recursive: true, force: true })]);
  }
}
