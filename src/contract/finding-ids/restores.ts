/** Findings about restores and the recovery of a site. */
export type RestoreFindingId = 'download-incomplete' | 'restore-not-started' | 'restore-unfinished';
