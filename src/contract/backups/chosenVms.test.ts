import { expect, it } from 'vitest';
import { isChosen } from './chosenVms.ts';

const names = ['web-01', 'web 2', 'db-01', 'mail', 'a,b'];

it.each([
  ['web-*, db-*', ['web-01', 'db-01']],
  ['web-*;db-*', ['web-01', 'db-01']],
  ['web-* db-*', ['web-01', 'db-01']],
  ['MAIL|db-0?', ['db-01', 'mail']],
  ['web *', ['web 2']],
  ['a,b', ['a,b']],
  ['web', []],
])('the pattern %s chooses %j', (pattern, chosen) => {
  expect(names.filter((name) => isChosen({ kind: 'named', pattern }, { uuid: '', name }))).toEqual(chosen);
});
