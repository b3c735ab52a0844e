// @vitest-environment happy-dom

import { act, cleanup } from '@testing-library/react';
import { afterEach, expect, it } from 'vitest';
import { noReplicas } from '../../../../contract/vm/replicas.ts';
import { withVaults } from '../../../testing/fixtures/vaults.ts';
import { vmware, vmwareProtected } from '../../../testing/fixtures/vmware.ts';
import { renderConsole } from '../../../testing/renderConsole.tsx';
import { VmPage } from '../page/VmPage.tsx';
import { AllLosses } from './AllLosses.tsx';

afterEach(cleanup);

const ofBackups =
  (change) =>
  ({ sections }) =>
    sections.backups.vms.map(change);
const stored =
  (source, repository) =>
  ({ sections: { vms, backups } }) => {
    vms.storage = [{ folder: '/', source, space: null }];
    const sameDisk = { vms: vms.vms.map(({ name }) => name), unknown: [] };
    for (const each of backups.repositories)
      Object.assign(each, {
        folder: '/backups',
        source: repository,
        sameDisk: repository?.startsWith('/') ? sameDisk : undefined,
      });
  };
const sealed = (seal) => ofBackups(({ last }) => Object.assign(last?.seal ?? {}, seal));
const failing =
  (view) =>
  ({ sections }) =>
    sections.backups.repositories.map((each) =>
      Object.assign(each, { error: { kind: 'io', message: 'No.' } }, view),
    );
const atRisk = (host) => {
  sealed({ until: 9e12 })(host);
  const { repositories, problems } = host.sections.backups;
  for (const { name } of repositories)
    problems.push({ id: 'vault-at-risk', severity: 'error', subject: name, title: 'No' });
};
const lostWith = (at) => (host) => {
  host.connection.state = 'failed';
  ofBackups(({ last = {} }) => Object.assign(last, { at }))(host);
};
it.each([
  ['good', sealed({ until: 9e12 }), /Storage dies[1-9].*over[1-9]/],
  ['not locked', sealed({ until: 9e12, isLocked: false }), /over0 of/],
  ['locked no more', sealed({ until: 1 }), /over0 of/],
  ['in a vault that has failed its check', atRisk, /Storage dies[1-9].*over0 of/],
  ['in a repository that is gone', failing({ id: undefined })],
  ['in one that is read-only', failing({}), /Storage dies[1-9]/],
  ['older than a disk', ofBackups(({ last = {} }) => Object.assign(last, { targets: ['vdz'] }))],
  ['not reported yet', ({ sections }) => (sections.backups.vms = []), /Storage diesNot known/],
  ['late', ofBackups((row) => Object.assign(row, { late: true }))],
  ['without a disk', ofBackups(({ last = {} }) => Object.assign(last, { leftOut: [{ kind: 'failed' }] }))],
  ['on the server of the VMs', stored('nas:/vms', 'NAS.lan:/backups')],
  ['on the disk of the VMs', stored('/dev/sda1', '/dev/sda2')],
  ['on storage that the host does not name', stored('/dev/sda1', undefined)],
  ['old, of hosts out of reach', lostWith(1)],
  ['recent, of hosts out of reach', lostWith(Date.now()), /last reported.*Storage dies[1-9]/],
])('backups that are %s', async (_case, change, sums = /Storage dies0 of/) => {
  const snapshot = structuredClone(withVaults());
  for (const host of snapshot.hosts) change(host);
  await act(() => renderConsole((cluster) => <AllLosses cluster={cluster} />, snapshot));
  expect(document.body.textContent).toMatch(sums);
});

it.each(['rule', 'no-host'])('a VM that would fail over to KVM, and stays down for %s', async (cause) => {
  const snapshot = structuredClone(vmwareProtected());
  for (const { state } of snapshot.hosts[0].sections.vmware.keeper.hosts) state.networks = [];
  snapshot.readiness[0].hosts[0].plan.vms = [{ uuid: 'uuid-accounting', outcome: 'stays-down', cause }];
  snapshot.readiness[0].hosts.length = 1;
  await act(() => renderConsole((cluster) => <AllLosses cluster={cluster} />, snapshot));
  expect(/accounting.*Storage dies/.test(document.body.textContent)).toBe(cause === 'rule');
});

it('names the repository that would be lost with the storage of the VM', async () => {
  const snapshot = structuredClone(withVaults());
  for (const host of snapshot.hosts) stored('nas:/vms', 'nas:/backups')(host);
  await act(() => renderConsole((cluster) => <VmPage cluster={cluster} uuid="uuid-web-2" />, snapshot));
  expect(document.body.textContent).toMatch(
    /restore points in the repository “Backups” are on the same storage/,
  );
});

it('names a repository that may have more, but cannot be read', async () => {
  const page = (cluster) => <VmPage cluster={cluster} uuid="uuid-web-2" />;
  await act(() =>
    renderConsole(page, withVaults(), { 'backups.stored': () => Promise.reject(new Error('EIO')) }),
  );
  expect(document.body.textContent).toMatch(/cannot be read now.*EIO/);
});

it.each(['crm', 'accounting', 'print'])('shows on the page of %s only its own move to KVM', async (vm) => {
  await act(() => renderConsole((cluster) => <VmPage cluster={cluster} uuid={`uuid-${vm}`} />, vmware()));
  const rows = [...document.querySelectorAll('table[aria-label="Moves to KVM"] tbody tr')];
  expect(rows.map((row) => row.textContent.split('esxi-1')[0])).toEqual(vm === 'print' ? [] : [vm]);
});

it.each([
  [{ peer: 'kvm1', lossS: 42 }, /Its storage diesYou can start its replica on kvm1, which would lose 42 s/],
  [{ peer: 'kvm1' }, /Its storage dies(?!You can start)/],
])('says what a replica that is reported as %j is worth if the storage dies', async (replica, text) => {
  const snapshot = structuredClone(withVaults());
  for (const { entry, sections } of snapshot.hosts) {
    const sent = entry.id === 'kvm2' ? [{ uuid: 'uuid-web-2', name: 'web-2', sent: 0, ...replica }] : [];
    sections.replicas = { host: entry.id, settings: noReplicas, sent, held: [], old: [] };
  }
  await act(() => renderConsole((cluster) => <VmPage cluster={cluster} uuid="uuid-web-2" />, snapshot));
  expect(document.body.textContent).toMatch(text);
});
