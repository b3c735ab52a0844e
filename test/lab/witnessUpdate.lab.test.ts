import { afterAll, beforeAll, expect, test } from 'vitest';
import { buildProduct } from '../support/openLab.ts';
import { ReplicaSite } from './replicas/replicaSite.ts';
import { addReplicated, bootIds, running } from './routine/routineSite.ts';

let site;

beforeAll(async () => {
  buildProduct();
  site = await ReplicaSite.open('patches', 'witness');
  await addReplicated(site, 'n1', 'web', 'n2');
});
afterAll(() => site?.close());

const call = (name, input = {}) => site.console.call(name, { clusterId: site.clusterId, ...input });
const updateWitness = async () =>
  await site.console.finished((await call('update.witness')).operationId, 60_000);
const installed = () => site.sh('n3', 'dpkg-query --show corosync-qnetd');

/** Offers Debian's package of the witness with a higher version. It also asks for a reboot, as a kernel does. */
const offerUpdate = `mkdir /srv/updates; cd /srv/updates
  dpkg-deb --raw-extract /srv/packages/corosync-qnetd_*.deb /root/qnetd
  sed -i 's/^Version: .*/&+lab1/' /root/qnetd/DEBIAN/control
  sed -i '1a touch /run/reboot-required' /root/qnetd/DEBIAN/postinst
  dpkg-deb --build /root/qnetd qnetd.deb
  { dpkg-deb --field qnetd.deb; echo "Filename: ./qnetd.deb"; echo "Size: $(stat -c %s qnetd.deb)"
    echo "SHA256: $(sha256sum <qnetd.deb | cut -c-64)"; } >Packages
  echo 'deb [trusted=yes] file:/srv/updates ./' >>/etc/apt/sources.list`;

test('the witness is updated and rebooted, but not while a host needs its vote', async () => {
  await site.sh('n3', offerUpdate);
  expect(await call('update.previewWitness')).toMatchObject({
    packages: [{ name: 'corosync-qnetd' }],
    obstacles: [],
  });

  await site.sh('n2', 'systemctl stop corosync');
  expect((await updateWitness()).error?.message).toContain('needs the vote');
  expect(await installed()).not.toContain('+lab1');
  await site.sh('n2', 'systemctl start pacemaker');
  await site.untilHealthy();

  const [ofHosts, ofWitness] = [await bootIds(site), await bootIds(site, ['n3'])];
  const { error, steps } = await updateWitness();
  expect([error, ...steps.map(({ state }) => state)]).toEqual([undefined, 'done', 'done', 'done', 'done']);
  expect(await installed()).toContain('+lab1');
  expect(await bootIds(site, ['n3'])).not.toEqual(ofWitness);
  expect([await bootIds(site), await running(site)]).toEqual([ofHosts, ['web', '']]);
  expect(await site.sh('n1', 'corosync-quorumtool -s')).toMatch(/Total votes: +3/);
  expect(await call('update.previewWitness')).toMatchObject({ isSkipped: true });
});

test('two hosts with a witness reboot in turn, and a replicated VM moves away and back', async () => {
  const before = await bootIds(site);
  await site.untilReplicated('n1', 'web');
  expect((await call('update.preview', { alwaysReboot: true })).hosts[0].vms).toMatchObject([
    { name: 'web', to: 'n2' },
  ]);
  await call('update.begin', { alwaysReboot: true, mayStop: [] });
  const run = async () => (await site.console.view('n1')).sections.policy?.update;
  await site.console.until('the update runs', async () => (await run()) !== undefined);
  expect((await updateWitness()).error?.message).toContain('only while both hosts are up');
  await site.console.until(
    'the update has ended',
    async () => ['done', 'stopped'].includes((await run())?.state),
    120_000,
  );
  const { state, failure } = await run();
  expect([state, failure, await running(site)]).toEqual(['done', undefined, ['web', '']]);
  expect((await bootIds(site)).filter((id) => before.includes(id))).toEqual([]);
});
