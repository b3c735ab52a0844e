import { expect, it } from 'vitest';
import { isReadByAdmin, logLineInWords } from './logLineInWords.ts';

it.each([
  [{ level: 30, time: 1, msg: 'synced' }, 'vmcl: note: synced.'],
  [{ level: 40, msg: 'The disk is full.', finding: {} }, 'vmcl: warning: The disk is full.'],
  [
    {
      level: 50,
      msg: 'cannot start a VM',
      vm: 'web',
      error: { message: 'It is locked.', cause: 'n2 has it.' },
    },
    'vmcl: error: web: cannot start a VM. It is locked. n2 has it.',
  ],
])('a terminal gets %j as a sentence', (line, words) => {
  expect(logLineInWords(`${JSON.stringify(line)}\n`)).toBe(words);
});

it.each([
  ['backup restore web --replace', {}, true],
  ['backup restore web --replace --json', {}, false],
  ['backup restore web --replace', { VMCL_LOG: 'info' }, false],
  ['backup run web', { JOURNAL_STREAM: '8:1' }, false],
  ['backup work restore', {}, false],
  ['autostart restore', {}, false],
])('without a terminal, "%s" with %j logs in sentences: %s', (line, env, isInWords) => {
  expect(isReadByAdmin(line.split(' '), env, false)).toBe(isInWords);
});
