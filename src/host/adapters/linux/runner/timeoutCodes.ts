/**
 * True if `timeout` had to end its tool. GNU exits with 124, or with 137 after SIGKILL. The Rust coreutils exit with
 * 124 after SIGKILL too, and some versions with 125 if the tool ends before `--kill-after`.
 */
export const wasTimedOut = (code: number): boolean => [124, 125, 137].includes(code);
