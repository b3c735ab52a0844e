import type { RemoveOptions } from '../removal/removeCluster.ts';

export interface ChangeOptions extends Pick<RemoveOptions, 'keepPackages'> {
  /** The ID of the preview that the admin has seen. Required if the change builds on an unfinished one. */
  reviewed?: string | undefined;
  /** The admin, for the history. */
  by?: string | undefined;
  /** Called once the hosts that leave have left, and before a successor may claim one of their names. */
  onLeft?: (() => Promise<void>) | undefined;
}
