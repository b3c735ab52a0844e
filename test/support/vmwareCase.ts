import { readFileSync } from 'node:fs';

/** A file of `vmware-cases`: what VMware has, or is reported to print. */
export const vmwareCase = (path: string): Buffer =>
  readFileSync(new URL(`vmware-cases/${path}`, import.meta.url));
