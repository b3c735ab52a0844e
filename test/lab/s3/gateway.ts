import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { createServer } from 'node:tls';
import { must } from '../command.ts';
import type { Lab } from '../lab.ts';
import { sharedMountPoint } from '../names.ts';
import type { S3Server } from './server.ts';

/** Lets the hosts of a lab reach a server over TLS. `certificate`: its path on the hosts. */
export async function openGateway(
  lab: Lab,
  { port, folder }: S3Server,
): Promise<{ origin: string; certificate: string; close: () => void }> {
  const address = lab.ownAddress;
  const key = join(folder, 'gateway.key');
  const cert = join(lab.sharedDirectory, 's3.pem');
  await must([
    'openssl',
    'req',
    '-x509',
    '-newkey',
    'rsa:2048',
    '-nodes',
    '-subj',
    '/CN=s3',
    '-addext',
    `subjectAltName=IP:${address}`,
    '-keyout',
    key,
    '-out',
    cert,
  ]);
  const gateway = createServer(
    { key: await readFile(key), cert: await readFile(cert), noDelay: true },
    (socket) => {
      pipeline(socket, connect(port, '127.0.0.1').setNoDelay(), socket, () => undefined);
    },
  );
  await once(gateway.listen(port, address), 'listening');
  return {
    origin: `https://${address}:${port}`,
    certificate: `${sharedMountPoint}/s3.pem`,
    close: () => void gateway.close(),
  };
}
