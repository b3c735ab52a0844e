import { mkdtempSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ownPath } from './ownPath.ts';

it('follows relative paths and own links, also to what does not exist yet, and names a circle', () => {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'minime-links-')));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  symlinkSync('real', join(folder, 'link'));
  symlinkSync('circle', join(folder, 'circle'));
  expect(ownPath(`${relative('.', folder)}/link/new/`)).toBe(join(folder, 'real/new'));
  expect(() => ownPath(join(folder, 'circle'))).toThrow('leads in a circle');
});
