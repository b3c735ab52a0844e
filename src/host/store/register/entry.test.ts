import { expect, test } from 'vitest';
import type { CopyEntry } from '../../../contract/vm/copies.ts';
import { copyMarkIn, withCopyMark } from '../../adapters/linux/libvirt/definitions/copyMark.ts';
import { withDamage } from '../../adapters/linux/libvirt/definitions/damageNote.ts';
import { emptyEntry, merged, outdatedSince, settled, standingOf } from './entry.ts';

const none = emptyEntry({ uuid: '00000000-0000-4000-8000-000000000001', name: 'web' });
const proposed = (entry: CopyEntry, id: string, epoch: number): CopyEntry => ({
  ...entry,
  ballot: { epoch, writer: id },
  order: {
    id,
    cause: 'restore',
    host: 'n1',
    next: { id, copy: { id, host: 'n1' }, at: epoch, cause: 'restore' },
  },
});
const made = (entry: CopyEntry, id: string, epoch: number) => settled(proposed(entry, id, epoch), true);
const standings = (entry: CopyEntry | undefined) =>
  ['original', 'a', 'b'].map((id) => standingOf(entry, id)).join(' ');
const later = (entry: CopyEntry): CopyEntry => ({ ...entry, ballot: { epoch: 99, writer: '' } });
const a = made(none, 'a', 1);

test.each([
  ['no entry', undefined, undefined, 'current current current'],
  ['a proposal', none, proposed(none, 'a', 1), 'current pending current'],
  ['a generation and its child', a, made(a, 'b', 2), 'outdated outdated current'],
  ['a child that a host alone has not heard of', later(a), made(a, 'b', 2), 'outdated outdated current'],
  [
    'a write that reached no majority',
    later(settled(proposed(a, 'b', 2), false)),
    made(a, 'b', 2),
    'outdated current outdated',
  ],
  ['two generations without each other', a, made(none, 'b', 1), 'outdated disputed disputed'],
])('two hosts agree on %s', (_, one, other, expected) => {
  const both = merged(one, other);
  expect(standings(both)).toBe(expected);
  expect(merged(other, one)).toEqual(both);
  for (const each of [one, other]) expect(merged(each, both)).toEqual(both);
});

test('a choice ends a dispute, also for a host that still knows the loser', () => {
  const chosen = made(merged(a, made(none, 'b', 1)) ?? none, 'original', 3);
  expect(standings(merged(later(a), chosen))).toBe('current outdated outdated');
});

test('each copy is outdated since the generation that replaced it', () => {
  expect(['original', 'a'].map((id) => outdatedSince(made(a, 'b', 7), id))).toEqual([1, 7]);
});

test('a mark replaces the last one, and lives beside other metadata under any prefix', () => {
  const xml = withDamage(
    withCopyMark(
      withCopyMark('<domain><metadata><a:b xmlns:a="x">c</a:b></metadata></domain>', 'one'),
      'two',
    ),
    'torn',
  );
  expect(xml).toMatch(/<a:b xmlns:a="x">c<\/a:b>.*torn/);
  expect(xml).not.toContain('one');
  expect(copyMarkIn(xml.replaceAll('minime-copy', 'ns0'))).toBe('two');
});
