import { stallLimitS } from './progress.ts';

/** For each single thing that a test waits for in a page. Tests find what hangs, not what is slow. */
export const pageTimeoutMs = stallLimitS * 1000;
