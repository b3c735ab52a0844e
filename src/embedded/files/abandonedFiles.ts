/**
 * The code of a killed host never continues, so it never closes its files. The garbage collector does, as a kernel would.
 * Node then throws this error, outside of any call.
 */
export const isAboutAbandonedFile = (error: { message?: unknown } | undefined): boolean =>
  String(error?.message).startsWith('A FileHandle object was closed during garbage collection');

/** For a thread that runs embedded hosts. Any other uncaught error still ends it. */
export function surviveAbandonedFiles(): void {
  process.on('uncaughtException', (error) => {
    if (!isAboutAbandonedFile(error)) throw error;
  });
}
