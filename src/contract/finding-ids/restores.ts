/** Findings about restores and the recovery of a site. */
export type RestoreFindingId = 'restore-not-started' | 'restore-unfinished';
