import { createCipheriv, createHash } from 'node:crypto';
import { machineOf } from '../../../../contract/backups/repositoryPlace.ts';
import { usbDisksOf, vaultScheme } from '../../../../contract/backups/vault.ts';
import { MinimeError, toErrorInfo } from '../../../../contract/errors.ts';
import { type ObjectStore } from '../../../../vault/objectStore.ts';
import { S3Store } from '../../../../vault/s3/s3Store.ts';
import { openBulk } from '../../../adapters/linux/bulk/openBulk.ts';
import { bulkRoutes } from '../../../adapters/linux/bulk/rule.ts';
import { type OpenTransport, type Pace } from '../../../adapters/linux/ssh/ssh.ts';
import { type Host } from '../../../host.ts';
import { failuresOf } from '../remote/failures.ts';
import { loggingIn } from '../remote/reachOverSsh.ts';
import { type Streams } from '../remote/serveCalls.ts';
import { isLost } from '../repository/trouble.ts';
import { type OpenStore } from './catalog/vault.ts';
import { readVaultSettings } from './settings.ts';
import { FolderStore } from './stores/folderStore.ts';
import { remoteStore } from './stores/remoteStore.ts';
import { serveStore } from './stores/serveStore.ts';
import { usbDiskHere } from './stores/usbDisk.ts';

/** How a Linux host reaches each kind of store. */
export const linuxStores =
  (host: Host, open: OpenTransport, paceTo: (machine: string) => Pace): OpenStore =>
  async ({ name, store }, { signal, isSetUp = false, makes = false }) => {
    mustHaveCiphers();
    switch (store.kind) {
      case 's3': {
        const server = new URL(store.proxy ?? store.address).hostname.replace(/^\[|\]$/g, '');
        return new S3Store(store, host.clock, signal, paceTo(server));
      }
      case 'machine': {
        const place = machineOf(store.address);
        return await loggingIn(host, place, (argv, shown) =>
          remoteStore(open(argv, place.machine), shown, failuresOf(shown), host.clock),
        );
      }
      case 'usb': {
        const found =
          (await usbDiskHere(host, usbDisksOf(store.address), makes)) ??
          (await usbDiskElsewhere(host, name, open));
        if (usbDisksOf(store.address).includes(found?.disk ?? '') && found !== undefined) return found;
        throw notPluggedIn(name, isSetUp ? 'this host' : 'any host');
      }
      case 'folder': {
        const folder = new FolderStore(store.address, host.clock);
        if (makes) await folder.make();
        return folder;
      }
    }
  };

/** OpenSSL has neither in FIPS mode. */
function mustHaveCiphers(): void {
  try {
    createHash('md5');
    createCipheriv('chacha20-poly1305', Buffer.alloc(32), Buffer.alloc(12), { authTagLength: 16 });
  } catch {
    throw new MinimeError({
      kind: 'unsupported',
      message: 'This host cannot use a vault.',
      cause: 'Its Node.js refuses ChaCha20 or MD5, as it does in FIPS mode.',
      remedy: 'Copy to a repository on encrypted storage instead.',
    });
  }
}

async function usbDiskElsewhere(
  host: Host,
  name: string,
  open: OpenTransport,
): Promise<ObjectStore | undefined> {
  const config = await host.config();
  for (const other of Object.keys(config?.dispatch?.hosts ?? {}).filter(
    (each) => each !== config?.nodeName,
  )) {
    for (const way of bulkRoutes(config, other)) {
      try {
        return await remoteStore(
          openBulk(open, way, `vmcl backup serve ${vaultScheme}${name}`),
          other,
          failuresOf(other),
          host.clock,
        );
      } catch (error) {
        if (toErrorInfo(error).kind === 'storage') throw error;
        if (!isLost(error)) break;
      }
    }
  }
  return undefined;
}

/** Another host gets only a disk that the settings name. */
export function serveUsbDisk(host: Host, name: string, streams: Streams): Promise<void> {
  const open = async (): Promise<ObjectStore> => {
    const settings = await readVaultSettings(host, name);
    const found = await usbDiskHere(
      host,
      usbDisksOf(settings?.store.address ?? ''),
      settings?.mode !== 'read-only',
    );
    if (found === undefined) throw notPluggedIn(name, 'any host');
    return found;
  };
  return serveStore(open(), streams);
}

const notPluggedIn = (name: string, where: string): MinimeError =>
  new MinimeError({
    kind: 'not-found',
    message: `No disk of the vault ${name} is plugged in.`,
    remedy: `Plug one into ${where}.`,
  });
