import { afterEach, describe, expect, test } from 'vitest';
import {
  acceptProposal,
  deployNow,
  failAndRunAgain,
  heading,
  untilChanging,
  untilDeployed,
} from '../console/deployment.ts';
import { examine, findingsInBothThemes } from '../console/look.ts';
import { freshConsoles } from './consoles.ts';
import { breakIt, openTab, startEmbedded } from './steps.ts';

const second = 'embedded-2';

/**
 * What an admin without any host does to see a deployment, on bare embedded hosts, and what can go wrong.
 * Each step builds on the one before.
 */
export function theDeployment(): void {
  describe('deployment on embedded hosts', { concurrent: false }, () => {
    const consoles = freshConsoles();
    const findings: string[] = [];

    const look = async (step: string): Promise<void> => {
      // The other screenshots of the deployment are scripted.
      const isPictured = step.startsWith('embedded-') || step === 'deploy-failed';
      const find = isPictured ? examine : findingsInBothThemes;
      findings.push(...(await find(consoles.page, step)));
    };
    /** The link is called "Overview" as soon as a host reports that it is in a cluster. */
    const toBreaking = async (): Promise<void> => {
      const navigation = consoles.page.getByRole('navigation', { name: 'Main' });
      await navigation
        .getByRole('link', { name: 'Embedded cluster', exact: true })
        .or(navigation.getByRole('link', { name: 'Overview', exact: true }))
        .click();
    };
    afterEach(() => expect(findings.splice(0)).toEqual([]));

    test('bare hosts start and lead to the proposal', async () => {
      const { page } = consoles;
      await startEmbedded(page, { speed: 'Five times as fast', bare: true });
      await look('embedded-bare');
      await page.getByRole('main').getByRole('link', { name: 'Deploy a cluster' }).click();
      await heading(page, 'Proposal');
      // Hosts are added to it as they connect, and a cluster needs all of them.
      await page.getByText('embedded-1, embedded-2, embedded-3', { exact: true }).waitFor();
    });

    test('a host that dies halfway is named, and a second run finishes', async () => {
      const { page } = consoles;
      await acceptProposal(page, look);
      // Not looked at yet: that takes seconds, in which the deployment could end.
      await deployNow(page);
      await untilChanging(page);
      await toBreaking();
      await breakIt(page, `Kill ${second}`);
      await openTab(page, 'Deploy');
      await failAndRunAgain(page, second, look, async () => {
        await toBreaking();
        await breakIt(page, `Boot ${second}`);
        await page.getByRole('button', { name: `Kill ${second}` }).waitFor();
        await openTab(page, 'Deploy');
      });
      await look('deploy-running');
      await untilDeployed(page, look);
      await page.getByRole('link', { name: 'Open e2e' }).click();
      await page.getByText('3 of 3 online').waitFor();
      await page.getByText('3 of 3 at home').waitFor();
    });

    test('the cluster is removed from all hosts, which are then bare again', async () => {
      const { page } = consoles;
      // A host that is back in the cluster may not be connected yet, and would keep its part.
      await page.getByText('all connected to Minime').waitFor();
      await page.getByRole('button', { name: 'Cluster', exact: true }).click();
      await page.getByRole('menuitem', { name: 'Remove cluster' }).click();
      const dialog = page.getByRole('dialog');
      await dialog.getByRole('textbox').fill('e2e');
      await look('remove-cluster');
      await dialog.getByRole('button', { name: 'Remove cluster' }).click();
      await heading(page, 'Remove e2e');
      await page.getByRole('status').getByText('Done', { exact: true }).first().waitFor();
      await openTab(page, 'Embedded cluster');
      await heading(page, 'High availability is not set up yet');
    });
  });
}
