import { uuidOf } from '../../../src/embedded/description.ts';
import { VmwareSite } from '../../../src/embedded/testing/vmwareSite.ts';
// Virtual time does not wait for an import, so the workers are loaded beforehand.
import '../../../src/host/backup/worker/replicaWorkers.ts';

export const kinds = {
  witness: { hosts: ['n1', 'n2'], witness: true, sharesNothing: true },
  'three without shared storage': { hosts: ['n1', 'n2', 'n3'], sharesNothing: true },
  'three with shared storage': { hosts: ['n1', 'n2', 'n3'] },
  'two with shared storage': { hosts: ['n1', 'n2'] },
};
export const allKinds = Object.keys(kinds);

/** db runs on n1 and web on n2. Without shared storage, each has a replica on the other's host. */
export const withSite = (kind, test, guestShutdownMs = 2000) => {
  const { sharesNothing: local = false } = kinds[kind];
  const vms = [
    { name: 'db', host: 'n1', local },
    { name: 'web', host: 'n2', local },
  ];
  const description = {
    hosts: [],
    datastores: [],
    linux: { ...kinds[kind], vms },
    timing: { guestShutdownMs },
  };
  return VmwareSite.run(description, async (site) => {
    const wish = (name, peer) => [uuidOf(name), { name, peer, intervalS: 10, mostLossS: 90 }];
    if (local)
      await site.order('n1', 'replica.set', {
        vms: Object.fromEntries([wish('db', 'n2'), wish('web', 'n1')]),
      });
    await site.wait(40);
    site.events.length = 0;
    site.mails.length = 0;
    await test(site).catch((error) => {
      console.log(site.events.map(({ at, host, text }) => `${at / 1000} ${host} ${text}`).join('\n'));
      throw error;
    });
  });
};

export const places = (site) => ({ db: site.runsOn('db').join(), web: site.runsOn('web').join() });
export const atHome = { db: 'n1', web: 'n2' };

/** The events that match, as "host text". */
export const happened = (site, pattern) =>
  site.events.filter(({ text }) => pattern.test(text)).map(({ host, text }) => `${host} ${text}`.trim());
export const harm = (site) => happened(site, /is reset|is fenced/);

export const problemIds = async (site, host = 'n1') =>
  [...new Set((await site.health(host)).problems.map(({ id, severity }) => `${severity} ${id}`))].sort(
    (a, b) => a.localeCompare(b),
  );
export const errors = async (site, host = 'n1') =>
  (await problemIds(site, host)).filter((id) => id.startsWith('error'));

export function setWitness(site, isUp) {
  site.cluster.network.isWitnessUp = isUp;
  site.cluster.engine.networkChanged();
}
