import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { Disaster } from '../esxi-disasters/disaster.ts';
import { survive } from '../esxi-disasters/survive.ts';

/** Disasters of ESXi hosts that once failed, named by seed and number. */
const folder = join(import.meta.dirname, '..', 'esxi-disasters', 'kept');

it.each(readdirSync(folder))('the VMs of ESXi hosts survive %s', async (name) => {
  const { wrong, log } = await survive(JSON.parse(readFileSync(join(folder, name), 'utf8')) as Disaster);
  expect(wrong, `${log.slice(0, 200).join('\n')}\n`).toEqual([]);
});
