import { expect, it } from 'vitest';
import { csvText } from './csv.ts';

it.each([
  ['web', 'web'],
  ['-1.5', '-1.5'],
  ['a-b; c', '"a-b; c"'],
  ['=1+1', "'=1+1"],
  [' @a', "' @a"],
  ['web;=1+1;x', `"web;'=1+1;x"`],
  ['web\t+1', `"web\t'+1"`],
  ['web\n"=1"', `"web\n'""=1"""`],
])('writes %j so that no spreadsheet finds a formula in it', (value, written) => {
  expect(csvText([[value]])).toBe(`${written}\r\n`);
});
