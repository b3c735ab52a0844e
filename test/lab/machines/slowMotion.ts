/**
 * Emulated, Node and the cluster's tools run some 30 times slower than on a real host, and the product's timeouts are not
 * made for that. So the whole suite runs under libfaketime: the clocks of the test, the console and the machines, with
 * their watchdogs, all go this many times slower.
 */
export const slowdown = 4;

/** For the first process. Its descendants share its clock. */
export const slowMotion = {
  // The dynamic linker expands $LIB.
  LD_PRELOAD: '/usr/$LIB/faketime/libfaketimeMT.so.1',
  FAKETIME: `+0 x${1 / slowdown}`,
  NO_FAKE_STAT: '1',
};
