/**
 * Lab hosts take precedence over the browser, which can then be ten times slower than alone. Tests find what hangs, not
 * what is slow.
 */
export const pageTimeoutMs = 180_000;
