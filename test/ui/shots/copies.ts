import { CLUSTER, press, type Shot } from './shot.ts';

const shot = (name: string, place: string): Shot => ({
  name: `copies-${name}`,
  scenario: 'outdatedCopies',
  hash: `#/clusters/${CLUSTER}/${place}`,
});

export const copiesShots: readonly Shot[] = [
  shot('overview', 'overview'),
  {
    ...shot('list', 'vms'),
    act: async (page) => {
      await page.getByRole('main').getByRole('textbox').fill('w');
      await press(page, 'Actions for web-2');
    },
  },
  shot('only-outdated', 'vms/uuid-wiki'),
  { ...shot('choose', 'vms/uuid-web-1'), act: (page) => press(page, 'Make it the VM…') },
  { ...shot('stop', 'vms/uuid-web-2'), act: (page) => press(page, 'Shut down this copy…') },
  {
    ...shot('vmware', 'vmware'),
    act: (page) => page.getByText('replaced 3 days ago').scrollIntoViewIfNeeded(),
  },
];
