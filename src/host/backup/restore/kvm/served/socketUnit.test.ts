import { readFile } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { unitsFor } from './socketUnit.ts';

const socket = '/run/minime/restore-points.sock';

it('gives a host without a cluster the units that deployment installs', async () => {
  const units = Object.entries(unitsFor(socket, ['/usr/lib/minime/vmcl-for-vms']));
  expect(units).toHaveLength(2);
  for (const [name, text] of units) {
    const deployed = await readFile(`resources/host/systemd/${name}`, 'utf8');
    expect(text).toBe(deployed.replace(/^#.*\n/gm, ''));
  }
});

it('keeps systemd from splitting or expanding the path of the program', () => {
  const units = unitsFor(socket, ['/usr/bin/node', '/root/100% "my" $HOME/vmcl.cjs']);
  expect(units['minime-restore-points@.service']).toContain(
    'ExecStart=/usr/bin/node "/root/100%% \\"my\\" $$HOME/vmcl.cjs" backup serve-vm\n',
  );
});
