/** What the choice depends on. The slow checks are functions, called only if their answer matters. */
export interface Surroundings {
  /** The shell that the admin insists on. */
  forced: 'electron' | 'web' | null;
  /** Path of Electron's executable, or null if it is not on disk. */
  runtime: string | null;
  /** True if the package `electron` is installed, which can download the runtime. */
  hasInstaller: boolean;
  hasDisplay: boolean;
  /**
   * True if a mirror, proxy or cache is set. Then it does not matter whether the download host is reachable.
   */
  downloadIsRedirected(): boolean;
  /** Null if the download host answers, otherwise why not. */
  probeDownloadHost(): Promise<string | null>;
  /** Downloads the runtime. Returns its path, or why that failed. */
  fetchRuntime(): Promise<{ runtime: string } | { failure: string }>;
}

export type Choice =
  | { shell: 'electron'; runtime: string }
  | { shell: 'web'; because: string | null }
  | { shell: 'none'; because: string };

/**
 * Chooses Electron if its runtime is on disk or can be downloaded, otherwise the web shell, with the reason.
 */
export async function chooseShell(surroundings: Surroundings): Promise<Choice> {
  const { forced, runtime, hasDisplay } = surroundings;
  if (forced === 'web') return { shell: 'web', because: null };
  const orElse = (because: string): Choice => ({ shell: forced === 'electron' ? 'none' : 'web', because });

  if (!hasDisplay) return orElse('there is no graphical display');
  if (runtime !== null) return { shell: 'electron', runtime };
  if (!surroundings.hasInstaller) return orElse('Electron is not installed');
  if (!surroundings.downloadIsRedirected()) {
    const unreachable = await surroundings.probeDownloadHost();
    if (unreachable !== null)
      return orElse(`Electron's runtime is not here and cannot be fetched: ${unreachable}`);
  }
  const fetched = await surroundings.fetchRuntime();
  return 'runtime' in fetched
    ? { shell: 'electron', runtime: fetched.runtime }
    : orElse(`Electron's runtime is not here and could not be fetched: ${fetched.failure}`);
}
