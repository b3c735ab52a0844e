import { describe, expect, test } from 'vitest';
import { examine } from './console/look.ts';
import { freshConsoles } from './embedded/consoles.ts';
import { breakIt, openBreakPanel, openRecord, openTab, startEmbedded } from './embedded/steps.ts';

/** The shortest way through the built product: page, web shell, console core, SSH and the host program. */
describe('the first minute', { concurrent: false }, () => {
  const consoles = freshConsoles();
  const picture = () => consoles.page.getByRole('region', { name: 'Hosts and their VMs' });
  const expectPictureInView = async () => {
    const [box, main] = [await picture().boundingBox(), await consoles.page.getByRole('main').boundingBox()];
    expect(box?.y).toBeGreaterThan(main?.y ?? 0);
    expect((box?.y ?? 0) + (box?.height ?? 0)).toBeLessThan((main?.y ?? 0) + (main?.height ?? 0));
  };

  test('a cluster with a dozen VMs starts from the first screen', async () => {
    const { page } = consoles;
    await page.setViewportSize({ width: 1280, height: 720 });
    await page.getByText('Add your first host').waitFor();
    await startEmbedded(page, { speed: 'Five times as fast', esxi: false });
    await page.getByText(/embedded-3: 3 VMs would restart/).waitFor();
    await page.getByRole('button', { name: '3 acknowledged problems' }).waitFor();
    await expectPictureInView();
    await openBreakPanel(page);
    await expectPictureInView();
    expect(await examine(page, 'embedded-overview')).toEqual([]);
  });

  test('all VMs are backed up', async () => {
    const { page } = consoles;
    await openTab(page, 'Backups');
    await page.getByRole('button', { name: 'Set up backups' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Set up backups' }).click();
    await page.getByText('12 of 12 VMs up to date').waitFor();
  });

  test('the VMs of a killed host restart on the others', async () => {
    const { page } = consoles;
    await openTab(page, 'Overview');
    await breakIt(page, 'Kill embedded-3');
    await picture().getByRole('link', { name: 'embedded-3, Down' }).waitFor();
    await picture()
      .getByRole('list', { name: /^VMs of embedded-[12]$/ })
      .getByRole('link', { name: 'erp, running' })
      .waitFor();
    await openRecord(page, 'embedded-3');
    await page.getByText('3 of 3', { exact: true }).waitFor();
    await page.getByText('Completed', { exact: true }).first().waitFor();
  });

  test('the host returns, and every VM still runs once', async () => {
    const { page } = consoles;
    await breakIt(page, 'Boot embedded-3');
    await openTab(page, 'Overview');
    await page.getByText('3 of 3 online').waitFor();
    await page.getByText('3 of 3 at home').waitFor();
    await page.getByText('12 running', { exact: true }).waitFor();
  });

  test('the cluster is removed, and the first screen returns', async () => {
    const { page } = consoles;
    await page.getByRole('button', { name: 'Remove the embedded cluster' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Remove the embedded cluster' }).click();
    await page.getByText('Add your first host').waitFor();
  });
});
