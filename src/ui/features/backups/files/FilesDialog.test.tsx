// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen } from '@testing-library/react';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { MinimeError } from '../../../../contract/errors.ts';
import { CLUSTER_ID } from '../../../testing/fixtures/cluster.ts';
import { fileHandlers } from '../../../testing/fixtures/pointFiles.ts';
import { healthy } from '../../../testing/fixtures/scenarios.ts';
import { renderConsole } from '../../../testing/renderConsole.tsx';
import { FilesDialog } from './FilesDialog.tsx';

vi.setConfig({ testTimeout: 60_000 });
afterEach(cleanup);

const restore = vi.fn<() => void>();
const open = async (fail: string | null = null, handlers: ReturnType<typeof fileHandlers> = {}) =>
  await act(async () =>
    renderConsole(
      <FilesDialog
        vm={{ uuid: 'uuid-erp-db', name: 'erp-db' }}
        point={{ name: '2026-12-17T02-00-00Z', at: 0 }}
        of={{ clusterId: CLUSTER_ID, node: 'kvm1', folder: '/srv/backup' }}
        restore={restore}
        close={() => undefined}
      />,
      healthy(),
      { ...fileHandlers(fail), 'backups.installFileTools': () => ({}), ...handlers },
    ),
  );
const click = async (role: 'button' | 'checkbox', name: string) =>
  await act(async () => fireEvent.click(screen.getByRole(role, { name })));

describe('the files of a restore point', () => {
  it('are browsed folder by folder, and the selected ones are downloaded', async () => {
    const { bridge } = await open();
    expect(screen.queryByRole('button', { name: '/dev/vg0/secrets' })).toBeNull();
    await click('button', '/dev/vda2');
    await click('button', 'etc/');
    await click('checkbox', 'Select hosts');
    await click('checkbox', 'Select nginx');
    await click('button', 'Download');
    const asked = bridge.calls.find(({ name }) => name === 'files.download')?.input;
    expect(asked).toMatchObject({ volume: '/dev/vda2', folders: ['etc'], names: ['hosts', 'nginx'] });
    expect(screen.getByText(/^Saved as \/home\/anna\/Downloads/)).toBeTruthy();
    // Opening another folder clears the selection.
    await click('button', 'vda2 (system)');
    expect(screen.getByRole('button', { name: 'Download' })).toHaveProperty('disabled', true);
  });

  it('say why a partition or a folder cannot be opened, and what a download lacks', async () => {
    await open();
    expect(screen.getByText(/^It is encrypted with LUKS. Restore the VM/)).toBeTruthy();
    await click('button', '/dev/vda2');
    expect(screen.getByText(/^The VM mounts .dev.vg0.data here/)).toBeTruthy();
    await click('checkbox', 'Select all');
    await click('button', 'Download');
    expect(screen.getByText(/^The archive lacks srv/)).toBeTruthy();
  });

  it('can be restored with their disk if the host cannot read their file system', async () => {
    const refusal = new MinimeError({ kind: 'unsupported', message: 'It cannot be read.' });
    await open(null, { 'files.list': () => Promise.reject(refusal) });
    await click('button', '/dev/vda2');
    await click('button', 'Restore…');
    expect(restore).toHaveBeenCalledOnce();
  });

  it('are closed with the dialog', async () => {
    const { bridge } = await open();
    cleanup();
    const id = (name: string) => bridge.calls.find((call) => call.name === name)?.input;
    expect(id('files.close')).toEqual({ id: (id('files.open') as { id: string }).id });
  });

  it('stay closed if the host lacks libguestfs, and the dialog offers to install it', async () => {
    const { bridge } = await open('files');
    expect(screen.getByText(/apt-get install libguestfs-tools/)).toBeTruthy();
    await click('button', 'Install it on kvm1');
    const calls = bridge.calls.map(({ name }) => name).filter((name) => /files.open|install/.test(name));
    expect(calls).toEqual(['files.open', 'backups.installFileTools', 'files.open']);
  });
});
