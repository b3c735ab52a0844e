import { count } from '../../../../util/words.ts';

const review = {
  title: (changes: number, cluster: string) => `Apply ${count(changes, 'change')} to ${cluster}?`,
  meaning:
    'They take effect at once, for any restart that begins from then on. No VM is started, stopped or moved now.',
  contradicts: 'A policy that contradicts itself cannot be applied:',
  changes: 'Changes',
  apply: 'Apply',
  tryAgain: 'Try again',
  keepEditing: 'Keep editing',
};

const discard = {
  title: (changes: number) => `Discard ${count(changes, 'change')}?`,
  action: 'Discard',
  meaning: 'The current policy is shown again. This cannot be undone.',
};

/** Another admin has applied a later revision meanwhile. */
const conflict = {
  title: (admin: string, revision: number) => `${admin} applied revision ${revision} while you were editing`,
  titleOf: (admin: string, revision: number, edited: number) =>
    `${admin} applied revision ${revision} while you were editing revision ${edited}`,
  anotherAdmin: 'Another admin',
  meaning: (revision: number) => `Your changes were made to revision ${revision}. They are still here.`,
  theirs: (admin: string) => `What ${admin} changed`,
  mine: 'What you changed',
  yoursWin: 'If you reapply your changes, yours win where both of you changed the same setting.',
  refused: (changes: number) => `${changes} of your changes cannot be reapplied`,
  refusal: (change: string, why: string) => `${change}: ${why}`,
  reapply: 'Reapply my changes',
  takeTheirs: 'Use theirs, discard mine',
  keepEditing: 'Keep editing',
  both: 'changed by both',
  compare: 'Compare and decide',
  appliedAt: 'Applied',
  newer:
    'Not applied: another admin has applied a newer revision. You can compare them as soon as it arrives here.',
};

/** Reviewing, applying and discarding a draft. */
export const texts = {
  notApplied: (changes: number) => `${count(changes, 'change')} not applied`,
  undo: 'Undo',
  undoKeys: 'Undo (Ctrl+Z)',
  redo: 'Redo',
  redoKeys: 'Redo (Ctrl+Shift+Z)',
  discardDraft: 'Discard',
  reviewAndApply: 'Review and apply',
  readOnly: 'The priorities are read-only',
  applied: (revision: number, changes: number) =>
    `Applied as revision ${revision} (${count(changes, 'change')})`,
  tryAgain: 'Try again',
  noDifferences: 'No differences.',
  moreChanges: (changes: number) => `and ${changes} more changes`,
  review,
  discard,
  conflict,
};
