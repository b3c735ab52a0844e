// @vitest-environment happy-dom
import { act, cleanup, fireEvent, screen, within } from '@testing-library/react';
import { afterEach, expect, it, vi } from 'vitest';
import { backedUp, backupsFail, storedIn } from '../../../testing/fixtures/backups.ts';
import { logbookOf } from '../../../testing/fixtures/logbook.ts';
import { moveToNow } from '../../../testing/harness/moveToNow.ts';
import { renderConsole } from '../../../testing/renderConsole.tsx';
import { BackupsScreen } from '../BackupsScreen.tsx';

vi.setConfig({ testTimeout: 60_000 });
afterEach(cleanup);

const content = (cluster) => <BackupsScreen cluster={cluster} />;

const rowsOf = async (snapshot: ReturnType<typeof backedUp>) => {
  await act(() =>
    renderConsole(content, snapshot, {
      'backups.stored': ({ folder }) => storedIn(folder),
      'backups.logbook': (range) => logbookOf(snapshot, range, Date.now()),
    }),
  );
  const table = screen.getByRole('grid', { name: /^Backups of the VMs/ });
  return within(table).getAllByRole('row').slice(1);
};

it('shows the trend of each VM, and a backup that is much larger than usual', async () => {
  const rows = await rowsOf(backedUp());
  const mail = rows.find((row) => within(row).queryByText('mail') !== null);
  if (mail === undefined) throw new Error('mail is missing');
  expect(within(mail).getByRole('img', { name: /^The last 14 backups stored/ })).toBeTruthy();
  expect(within(mail).getByText(/times the usual size/)).toBeTruthy();
  expect(within(mail).getByRole('meter').getAttribute('aria-valuetext')).toMatch(/ of 24 h$/);
  expect(screen.getAllByText(/times the usual size/)).toHaveLength(1);
});

it('shows the last 30 nights of every VM, and names those without a restore point', async () => {
  const rows = await rowsOf(moveToNow(backedUp()));
  const nights = rows.map((row) =>
    within(row)
      .getByRole('img', { name: /was backed up in/ })
      .getAttribute('aria-label'),
  );
  expect(nights).toContain('dc01 was backed up in 30 nights.');
  expect(nights).toContain('web-1 was backed up in 12 nights.');
  expect(nights.join('\n')).toMatch(
    /^files was backed up in 28 nights. No restore point on \d+ \w+ to \d+ \w+\.$/m,
  );
});

it('lists VMs first whose backups fail, with cause and remedy', async () => {
  const rows = await rowsOf(backupsFail());
  const reasons = rows.map((row) => within(row).queryAllByText(/Mount its file system/).length);
  // Its copies fail for the same reason, which is said once.
  expect(Math.max(...reasons)).toBe(1);
  const isFailing = reasons.map((count) => count > 0);
  expect(isFailing.indexOf(false)).toBeGreaterThan(0);
  expect(isFailing.lastIndexOf(true)).toBeLessThan(isFailing.indexOf(false));
});

it('does not restore the VMs of ESXi with all others, unless they are chosen', async () => {
  const stored = (folder: string) => {
    const found = storedIn(folder);
    const [vm] = found.vms;
    const lost = vm && { ...vm, uuid: '6f2d3c1a-0b7e-4a51-9d3e-5a1f0c2b4d6e', name: 'crm', ofVmware: true };
    return { ...found, vms: lost === undefined ? [] : [lost] };
  };
  await act(() => renderConsole(content, backedUp(), { 'backups.stored': ({ folder }) => stored(folder) }));
  fireEvent.click(await screen.findByRole('button', { name: 'Restore all…' }));
  expect(screen.getByRole<HTMLInputElement>('checkbox', { name: /^crm/ }).checked).toBe(false);
  expect(screen.getByText(/It was on VMware/)).toBeTruthy();
});

it('leads to the restore points of a VM that no job writes there, as after a recovery', async () => {
  const snapshot = JSON.parse(JSON.stringify(backedUp()), (key, value) =>
    key === 'backups' && value?.vms ? { ...value, vms: [] } : value,
  );
  const mail = (await rowsOf(snapshot)).find((row) => within(row).queryByText('mail') !== null);
  expect(
    within(mail)
      .getAllByRole('link', { name: /restore points? in / })[0]
      .getAttribute('href'),
  ).toContain('/backups/');
  expect(mail.textContent).toContain('In a job, but no host reports');
});
