/**
 * The files of the project `unit` that `npm test` leaves to `npm run test:all`. Any other file is quick, so a new one is
 * never left out. `npm test` names a file that has grown too slow for it.
 */
export const lengthyTests: readonly string[] = [
  // These start programs besides Node, such as Perl, Python or git.
  '{src,electron,scripts,test}/**/*.linux.test.ts',
];
