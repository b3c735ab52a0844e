import { createHash } from 'node:crypto';

/** How a heartbeat names a VM. The same in `resources/host/bin/heartbeat`. */
export const vmMark = (uuid: string): string => createHash('sha256').update(uuid).digest('hex').slice(0, 8);
