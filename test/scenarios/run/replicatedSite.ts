import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { uuidOf } from '../../../src/embedded/description.ts';
import { VmwareSite } from '../../../src/embedded/testing/vmwareSite.ts';
import { localFolder } from '../../../src/embedded/world/sharedStorage.ts';
// Virtual time does not wait for an import, so the workers are loaded beforehand.
import '../../../src/host/backup/worker/replicaWorkers.ts';

export const uuid = uuidOf('web');

/** Two hosts and a witness. web runs on n3, and n1 has its replica with the first write. */
export const withReplica = (test: (site: VmwareSite) => Promise<void>, mostLossS = 90) =>
  VmwareSite.run(
    {
      hosts: [],
      datastores: [],
      linux: {
        hosts: ['n1', 'n3'],
        witness: true,
        sharesNothing: true,
        vms: [{ name: 'web', host: 'n3', local: true }],
      },
    },
    async (site) => {
      site.write('web');
      await site.order('n1', 'replica.set', { vms: { [uuid]: { name: 'web', intervalS: 10, mostLossS } } });
      await site.wait(30);
      await test(site);
    },
  );

/** Each host that runs web, with the numbers of the writes on its disk. */
export const running = (site: VmwareSite) =>
  site.copies('web').flatMap(({ runsOn, data }) => runsOn.map((host) => [host, data]));

export const replicasOf = async (site: VmwareSite, host: string) =>
  (await site.order(host, 'status', {})).sections.replicas;

export const statesOf = async (site: VmwareSite, host = 'n1') =>
  (await site.order(host, 'vm.states', { uuid, withBackups: true })).states;

/** The real paths of the images of replicas on n1. */
export function imagesOf(site: VmwareSite): string[] {
  const folder = site.cluster.at(`${localFolder}/.minime-replicas`, 'n1');
  return readdirSync(folder).flatMap((name) => (name.endsWith('.log') ? [] : join(folder, name)));
}

export async function writeAndSend(site: VmwareSite): Promise<void> {
  site.write('web');
  await site.wait(20);
}

export async function failOver(site: VmwareSite, host = 'n3') {
  site.cluster.kill(host);
  await site.wait(45);
  return running(site);
}
