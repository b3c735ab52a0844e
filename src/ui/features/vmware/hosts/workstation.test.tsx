// @vitest-environment happy-dom

import { act, cleanup, screen } from '@testing-library/react';
import { afterEach, expect, it } from 'vitest';
import type { Snapshot } from '../../../../contract/console-api/consoleApi.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { foundWorkstation, vmware } from '../../../testing/fixtures/vmware.ts';
import { renderConsole } from '../../../testing/renderConsole.tsx';
import {
  choose,
  click,
  confirm,
  dialog,
  giveHeights,
  openMenu,
  rowOf,
  type,
} from '../../../testing/steps.ts';
import { ClusterHostsScreen } from '../../hosts/ClusterHostsScreen.tsx';
import { VmsScreen } from '../../vms/VmsScreen.tsx';
import { FoundEsxiDialog } from './FoundEsxiDialog.tsx';

afterEach(cleanup);

/** Only 192.0.2.99 lacks Workstation. Resolves with a function that returns the inputs of the calls so far. */
async function show(snapshot: Snapshot, Page = ClusterHostsScreen) {
  giveHeights();
  const content = (cluster) => [<Page key="page" cluster={cluster} />, <FoundEsxiDialog key="found" />];
  const { bridge } = await act(() =>
    renderConsole(content, snapshot, {
      ...{ 'vmware.add': () => ({}), 'vmware.dismiss': () => ({}) },
      'vmware.findWorkstation': ({ address }) => {
        if (address === '192.0.2.99') throw new MinimeError({ kind: 'unsupported', message: 'No vmrun.' });
        bridge.emit('vmware.found', { hosts: [{ ...foundWorkstation, address }] });
        return {};
      },
    }),
  );
  return () =>
    bridge.calls.flatMap(({ name, input }) => (/^(vmware\.|hosts\.add)/.test(name) ? [input] : []));
}

/** esxi-2 runs Workstation. */
function withWorkstation(user: string): Snapshot {
  const snapshot = vmware();
  for (const { sections } of snapshot.hosts)
    for (const host of sections.vmware?.settings.hosts.slice(1) ?? [])
      host.workstation = { user, folders: ['/srv/vms'] };
  return snapshot;
}

const field = (label: RegExp) => dialog().getByLabelText<HTMLInputElement>(label);

it('logs in, proposes the folders, and adds the host with those that the admin has entered', async () => {
  const inputs = await show(vmware());
  await click(screen.getByText('Add host'));
  await click(screen.getByText('Add Workstation host'));
  type(/^Address/, 'anna@192.0.2.99');
  await confirm('Log in');
  expect(dialog().getByText('No vmrun.')).toBeTruthy();
  type(/^Address/, 'anna@192.0.2.31');
  await confirm('Log in');
  expect(field(/^Folders/).value).toBe('/home/anna/vmware\n/mnt/nas/vms');
  expect(dialog().queryByText(/API|certificate|tracking/)).toBeNull();
  for (const [folders, problem] of [
    [' \n', /^Enter from 1 to 20 folders/],
    ['/srv\n~/vmware', /^~\/vmware: Enter an absolute path/],
    ['/srv/a/\n/srv', /^\/srv\/a lies within \/srv\./],
  ] as const) {
    type(/^Folders/, folders);
    await confirm('Add Workstation host');
    expect(dialog().getByText(problem)).toBeTruthy();
  }
  type(/^Folders/, ' /srv/my $(vms)/ \n\n/srv/b\n/srv/b/\n');
  await confirm('Add Workstation host');
  expect(inputs().slice(1, 3)).toMatchObject([
    { address: '192.0.2.31', user: 'anna' },
    { host: { name: 'desk-4', address: '192.0.2.31', apiPort: 443 }, folders: ['/srv/my $(vms)', '/srv/b'] },
  ]);
});

it('sets a known one up again with its own folders, and says that another account keeps the key', async () => {
  const inputs = await show(withWorkstation('ben'));
  await choose('esxi-2', 'Set up again…');
  expect(field(/^User/).value).toBe('ben');
  type(/^User/, 'anna');
  await confirm('Log in');
  expect(dialog().getByText(/Until now, Minime logged in as ben/)).toBeTruthy();
  await confirm('Set up again');
  expect(inputs()[1]).toMatchObject({ host: { name: 'esxi-2' }, folders: ['/srv/vms'] });
});

it('names its platform, and says what removing it takes away', async () => {
  await show(withWorkstation('anna'));
  expect(rowOf('esxi-2')).toContain('Workstation');
  await choose('esxi-2', 'Remove…');
  expect(dialog().getByText(/from ~\/.ssh\/authorized_keys of anna/)).toBeTruthy();
  expect(dialog().queryByText(/account|certificate|tracking/)).toBeNull();
});

it('does not offer to track the changes of its VMs', async () => {
  await show(withWorkstation('anna'), VmsScreen);
  const items = (await openMenu('print')).join();
  expect(items).toContain('Move to KVM');
  expect(items).not.toContain('Track changes');
});
