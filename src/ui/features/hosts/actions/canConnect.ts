import type { HostIdentity } from '../../../../health/site/hosts.ts';

export const canConnect = ({ connection: { state } }: HostIdentity): boolean =>
  ['disconnected', 'failed', 'reconnecting', 'version-mismatch'].includes(state);

/** Also true while connecting: disconnecting then cancels the attempt. */
export const canDisconnect = ({ connection: { state } }: HostIdentity): boolean =>
  !['disconnected', 'failed'].includes(state);
