import { expect, it } from 'vitest';
import { asClause } from './words.ts';

it.each([
  ['The restore point 12 is missing or damaged.', 'the restore point 12 is missing or damaged'],
  ['VMware took the snapshot without quiescing it.', 'VMware took the snapshot without quiescing it'],
  ['Theo has no guest agent', 'Theo has no guest agent'],
  ['it is the first backup', 'it is the first backup'],
])('"%s" can follow "because"', (reason, clause) => expect(asClause(reason)).toBe(clause));
