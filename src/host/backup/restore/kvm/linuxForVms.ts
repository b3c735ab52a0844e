import { chmod, lchown } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { MinimeError } from '../../../../contract/errors.ts';
import { parseDomain } from '../../../adapters/linux/libvirt/definitions/domainXml.ts';
import { folderOfPool } from '../../../adapters/linux/libvirt/definitions/volumes.ts';
import { fitToHost } from '../../../adapters/linux/libvirt/fit/fit.ts';
import { LibvirtObjects } from '../../../adapters/linux/libvirt/objects/objects.ts';
import { libvirtPaths } from '../../../adapters/linux/libvirt/paths.ts';
import { giveTo, isDenied, userOf } from '../../../adapters/linux/libvirt/qemuUser.ts';
import { qemuOwner } from '../../../adapters/linux/libvirt/state-files/stateFiles.ts';
import { secretValue } from '../../../adapters/linux/libvirt/trial/disks/secrets.ts';
import { Virsh } from '../../../adapters/linux/libvirt/virsh.ts';
import { lacksKvm } from '../../../adapters/linux/machine/kvm.ts';
import { qemuDevices } from '../../../adapters/linux/machine/qemuDevices.ts';
import type { VmSpec } from '../../../ports/hypervisor.ts';
import type { Runner } from '../../../ports/runner.ts';
import type { ForVms } from '../../images/images.ts';
import { mustReach } from '../../sources/libvirt/mustReach.ts';
import { refusalOf } from './refusal.ts';
import { isMissing, startSocket } from './served/socketUnit.ts';

export const linuxForVms = (runner: Runner): ForVms => ({
  objects: new LibvirtObjects(new Virsh(runner)),
  fit: async (content, options) =>
    await fitToHost({ virsh: new Virsh(runner), qemuDevices: await qemuDevices(runner) }, content, options),
  refusalOf: (xml) => refusalOf(new Virsh(runner), xml),
  mustReach: async (xml, folder) => await mustReach(runner, await userOf(runner, xml), folder),
  handOver: async (xml, path) => await giveTo(await userOf(runner, xml), path),
  serve: async (xml, socket) => {
    await startSocket(runner, socket);
    // The unit does the same when it starts, but QEMU's user may have changed since.
    const { uid, gid } = await qemuOwner();
    await lchown(socket, uid, gid);
    await chmod(dirname(socket), 0o755);
    if (await isDenied(runner, await userOf(runner, xml), socket)) throw otherUser(socket);
  },
  secret: (secret) => secretValue(new Virsh(runner), secret),
  folderOfPool: (pool) => folderOfPool(new Virsh(runner), pool),
  abilities: async (options) => ({
    hasKvm: options?.assumeKvm === true || !(await lacksKvm(runner)),
    devices: await qemuDevices(runner),
  }),
  lacks: async (xml, made) => {
    const lacking: string[] = [];
    for (const { what, path } of needsOf(parseDomain(xml)))
      if (!made.includes(path) && (await isMissing(path))) lacking.push(what);
    return lacking;
  },
});

/** What a VM needs to start, each with a path that exists if the host has it. */
function needsOf({ disks, files, nics }: VmSpec): { what: string; path: string }[] {
  const sources = disks.flatMap(({ source, optional }) =>
    !optional && (source?.kind === 'file' || source?.kind === 'block') ? [source] : [],
  );
  const networks = nics.flatMap((nic) => {
    if (nic.kind === 'bridge')
      return [{ what: `the bridge ${nic.bridge}`, path: join('/sys/class/net', nic.bridge) }];
    if (nic.kind === 'direct')
      return [{ what: `the network card ${nic.interface}`, path: join('/sys/class/net', nic.interface) }];
    if (nic.kind !== 'network') return [];
    const path = join(libvirtPaths.activeNetworks, `${nic.network}.xml`);
    return [{ what: `the active network ${nic.network}`, path }];
  });
  const paths = [...sources, ...files].filter(({ path }) => path.startsWith('/'));
  return [...paths.map(({ path }) => ({ what: path, path })), ...networks];
}

const otherUser = (socket: string): MinimeError =>
  new MinimeError({
    kind: 'not-permitted',
    message: 'This VM cannot run from a restore point.',
    cause: `Its definition names a user of its own (seclabel), who may not open ${socket}.`,
    remedy: 'Nothing was changed. Restore it, and start it when its disks are complete.',
  });
