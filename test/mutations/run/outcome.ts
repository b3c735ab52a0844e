/** How a check has ended. An `invalid` run says nothing about the promise, as when the test did not load. */
export type Outcome = { state: 'passed' } | { state: 'failed' | 'invalid'; reason: string };
