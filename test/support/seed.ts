import * as fc from 'fast-check';

/**
 * Property tests try the same cases in every run, so a change that passed once does not fail later by chance.
 * `TEST_SEED` sets another number, or `random`.
 */
const { TEST_SEED = '20260101' } = process.env;
fc.configureGlobal({ seed: TEST_SEED === 'random' ? Date.now() : Number(TEST_SEED) });
