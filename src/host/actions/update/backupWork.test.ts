import { expect, it } from 'vitest';
import { runningCommand } from './backupWork.ts';

const waitFor = (line) => runningCommand([{ pid: 7, words: line.split(' ') }], 'n1');

it.each([
  ['backup restore web -r /srv/b --replace --yes', 'backup restore'],
  ['backup run web -r /srv/b', 'backup run'],
  ['backup copy web -r /srv/b --to vault://far', 'backup copy'],
  ['backup prune -r /srv/b --yes', 'backup prune'],
  ['import /srv/old.ova', 'import'],
])('an update waits for "vmcl %s"', (line, name) => {
  expect(waitFor(line)).toMatchObject({
    message: `The command "vmcl ${name}" is under way on n1.`,
    remedy: expect.stringContaining('kill 7'),
  });
});

it.each(['agent', 'update begin --yes --wait', 'backup work replicate', 'backup vault watch', 'backup list'])(
  'an update does not wait for "vmcl %s"',
  (line) => expect(waitFor(line)).toBeUndefined(),
);
