import { forDiskData, type OpenTransport, type PeerRoute, sshToPeer, type Transport } from '../ssh/ssh.ts';

/** Runs a command that carries disk data on another host, over one of its `bulkRoutes`. */
export const openBulk = (
  open: OpenTransport,
  route: PeerRoute,
  command: string,
  options: Readonly<Record<string, string>> = {},
): Transport => open([...sshToPeer(route, { ...forDiskData, ...options }), command], route.address);
