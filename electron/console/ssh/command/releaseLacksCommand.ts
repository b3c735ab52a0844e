/** Commander's words, in all releases of `vmcl`. The exit code does not tell: an invalid configuration has the same. */
export const releaseLacksCommand = (stderr = ''): boolean => /error: unknown (command|option) '/.test(stderr);
