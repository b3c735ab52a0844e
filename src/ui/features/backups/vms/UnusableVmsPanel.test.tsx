// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen, within } from '@testing-library/react';
import { afterEach, expect, it, vi } from 'vitest';
import { markedVm, storedIn } from '../../../testing/fixtures/backups.ts';
import { withVaults } from '../../../testing/fixtures/vaults.ts';
import { renderConsole } from '../../../testing/renderConsole.tsx';
import { BackupsScreen } from '../BackupsScreen.tsx';

vi.setConfig({ testTimeout: 60_000 });
afterEach(cleanup);

it('lists a VM whose copies are all marked, and offers it once the vault has been changed', async () => {
  let payroll = markedVm('payroll');
  await act(() =>
    renderConsole((cluster) => <BackupsScreen cluster={cluster} />, withVaults(), {
      'backups.stored': ({ folder }) => ({
        ...storedIn(folder),
        vms: folder.startsWith('vault:') ? [payroll] : [],
      }),
    }),
  );
  const panel = await screen.findByRole('region', { name: 'No usable restore point' });
  expect(panel.textContent).toMatch(/into Fingerprints.*payroll.*fingerprint 4f0c9a7be21d63b58e0a17cd/);
  expect(within(panel).getAllByRole('link')[0].getAttribute('href')).toContain('uuid-payroll');
  await act(async () => fireEvent.click(screen.getAllByRole('button', { name: /^Change: the vault/ })[0]));
  payroll = { ...storedIn('/srv/backup').vms.at(-1), uuid: payroll.uuid, name: 'payroll' };
  await act(async () => fireEvent.click(screen.getByRole('button', { name: 'Cancel' })));
  expect((await screen.findByRole('region', { name: 'Only in backups' })).textContent).toContain('payroll');
  expect(screen.queryByRole('region', { name: 'No usable restore point' })).toBeNull();
});
