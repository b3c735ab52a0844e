import { backupSuites } from './long/backup.ts';
import { deploymentSuites } from './long/deployment.ts';
import { desktopSuites } from './long/desktop.ts';
import { failoverSuites } from './long/failover.ts';
import { vmwareSuites } from './long/vmware.ts';
import type { LongSuite } from './suites.ts';

/** `seed`: of the random disasters. */
export const longSuites = (seed: number): LongSuite[] => [
  ...desktopSuites,
  ...vmwareSuites(seed),
  ...backupSuites,
  ...failoverSuites(seed),
  ...deploymentSuites,
];
