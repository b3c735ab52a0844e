/** The time limit for each step before the start itself. */
export const prepareMs = 30_000;
