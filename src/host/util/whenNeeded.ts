/**
 * A function that is loaded at its first call. For code that most programs never use: loading all of it takes longer
 * than what a small program does.
 */
export function whenNeeded<A extends unknown[], R>(
  load: () => Promise<(...args: A) => Promise<R>>,
): (...args: A) => Promise<R> {
  let loaded: ReturnType<typeof load> | undefined;
  return async (...args) => {
    loaded ??= load();
    return await (await loaded)(...args);
  };
}
