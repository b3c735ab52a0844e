import { CLUSTER, press, type Shot } from './shot.ts';

const shot = (name: string, place: string): Shot => ({
  name: `copies-${name}`,
  scenario: 'outdatedCopies',
  hash: `#/clusters/${CLUSTER}/${place}`,
});

export const copiesShots: readonly Shot[] = [
  shot('overview', 'overview'),
  {
    ...shot('replicate', 'vms'),
    scenario: 'onLocalDisks',
    picture: 'replicate-light.png',
    act: (page) => press(page, 'Replicate…'),
  },
  { ...shot('dead-disk', 'overview'), scenario: 'deadDisk' },
  {
    ...shot('start-states', 'overview'),
    scenario: 'deadDisk',
    act: async (page) => {
      await press(page, 'Start web-1 from its replica…');
      await page.getByText(/^kvm2 forces/).waitFor();
    },
  },
  {
    ...shot('list', 'vms'),
    act: async (page) => {
      await page.getByRole('main').getByRole('textbox').fill('w');
      await page.getByText(/^3 of \d+ shown/).waitFor();
      await press(page, 'Actions for web-2');
    },
  },
  {
    ...shot('bring-back', 'backups/Backups/uuid-old-wiki'),
    scenario: 'backedUpHostDown',
    act: async (page) => {
      await page.getByRole('button', { name: /^Restore / }).click();
      await page.getByText(/^kvm3 is off/).waitFor();
    },
  },
  shot('only-outdated', 'vms/uuid-wiki'),
  { ...shot('choose', 'vms/uuid-web-1'), act: (page) => press(page, 'Make it the VM…') },
  { ...shot('stop', 'vms/uuid-web-2'), act: (page) => press(page, 'Shut down this copy…') },
  {
    ...shot('vmware', 'vms/uuid-mail'),
    act: (page) => page.getByText('replaced 3 days ago').scrollIntoViewIfNeeded(),
  },
];
