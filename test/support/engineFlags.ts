/**
 * The settings of V8 for processes that simulate many hosts. These run a lot of code, but none of it very often. With
 * its defaults, V8 spends a third of the processor time in background threads, mostly on optimisations that never pay
 * off, and takes that time from the tests on the other cores.
 */
export const engineFlags: string[] = [
  // With more room for young objects, most of what a test makes is gone before the collector has to copy it.
  '--min-semi-space-size=32',
  '--max-semi-space-size=64',
  '--initial-old-space-size=256',
  '--no-allocation-site-pretenuring',
  '--single-threaded-gc',
  '--no-flush-bytecode',
  // Node refuses flags that it does not know, and later versions have replaced this one.
  ...(process.versions.node.startsWith('20.') ? ['--interrupt-budget=600000'] : []),
];
