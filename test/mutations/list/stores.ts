import type { Mutation } from '../mutation.ts';

const seeded = { file: 'test/stores/stores.test.ts', name: 'the stores keep every change that has counted' };
const registerTest = 'src/host/store/register/register.test.ts';

/** These changes make the record of copies or a copied quorum disk lose a change that has counted. */
export const stores: Mutation[] = [
  {
    name: 'store-majority',
    promise: 'A minority of the hosts does not speak for the cluster.',
    file: 'src/host/store/voters.ts',
    from: '2 * counted.length > answers.size + silent.size',
    to: 'counted.length > 0',
    caughtBy: seeded,
  },
  {
    name: 'store-ballot',
    promise: 'A mirror refuses the changes of an earlier holder.',
    file: 'src/host/store/mirrors/copiedDisks.ts',
    from: 'if (isOutvoted) break;',
    to: '',
    caughtBy: seeded,
  },
  {
    name: 'store-catch-up',
    promise: 'A host that catches up stores the entries that it has missed.',
    file: 'src/host/store/register/register.ts',
    from: 'if (entry !== undefined) await learn(host, entry); }',
    to: '}',
    caughtBy: seeded,
  },
  {
    name: 'store-content-number',
    promise: 'Each content of a quorum disk has a higher number than the one before.',
    file: 'src/host/store/mirrors/copiedDisks.ts',
    from: 'number: last.number + 1',
    to: 'number: Math.min(2, last.number + 1)',
    caughtBy: seeded,
  },
  {
    name: 'store-missed-commit',
    promise: 'A commit resolves only once a majority has the change.',
    file: 'src/host/store/homeState.ts',
    from: 'if (isMounted) await publish(host, diskHome, outcome);',
    to: '',
    caughtBy: seeded,
  },
  {
    name: 'store-return-during-order',
    promise: 'A host that returns while an order is being entered gets that order.',
    file: 'src/host/store/register/register.ts',
    from: 'await hasAnyJoined(host, asked.off)',
    to: 'false',
    caughtBy: {
      file: registerTest,
      name: 'a host that returns while an order is being entered gets that order',
    },
  },
  {
    name: 'store-alone-unsaved',
    promise: 'The last host of a cluster has the whole record of copies on its system disk.',
    file: 'src/host/store/catchUp.ts',
    from: 'await mustHaveSavedAll(host)',
    to: 'undefined',
    caughtBy: {
      file: registerTest,
      name: 'a host does not go on alone with an entry that its system disk has refused',
    },
  },
];
