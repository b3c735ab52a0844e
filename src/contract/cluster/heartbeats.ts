import { z } from 'zod';

/** Heartbeats that do not depend on Corosync. See "Two witnesses" in docs/failover.md. */

/** Hosts beat once a second. A heartbeat that was watched for this long without a change has stopped. */
export const stoppedAfterMs = 4000;

/** The heartbeat of one host in one place, as another host or the host itself sees it. */
export const heartbeatSchema = z.object({
  /** The host that it comes from. */
  host: z.string(),
  /** What carries it. */
  via: z.enum(['storage', 'serial']),
  /** The shared folder, or the serial port of the host that listens. */
  place: z.string(),
  /** `missing`: there has never been one. `unreadable`: the host that listens cannot tell now. */
  state: z.enum(['beating', 'stopped', 'missing', 'unreadable']),
  /** Why it cannot be read, or why this host cannot write its own. */
  cause: z.string().optional(),
});

/** What a host says of itself in a heartbeat. */
export const beatSchema = z.object({
  /** Unix milliseconds by its own clock. */
  at: z.number(),
  /** How many VMs have a process there. */
  vms: z.number().int().nonnegative(),
  /** False while SBD does not run there, if the cluster fences by SBD. Absent on a cable. */
  canBeFenced: z.boolean().optional(),
  /** A short hash of the UUID of each VM, as far as they fit. Absent on a cable. */
  marks: z.array(z.string()).optional(),
});

export const heardSchema = heartbeatSchema.extend({ last: beatSchema.optional() });

/** One end of a serial cable. */
const cableEndSchema = z.object({
  /** Name of the host in the cluster. */
  host: z.string(),
  /** Its serial port. */
  port: z.string().regex(/^\/dev\/[\w:+@-][\w.:+@-]*(\/[\w:+@-][\w.:+@-]*)*$/, 'Enter a port under /dev.'),
});

/** A null-modem cable between two hosts. */
export const serialCableSchema = z.array(cableEndSchema).length(2);

export type Heartbeat = z.infer<typeof heartbeatSchema>;
export type Beat = z.infer<typeof beatSchema>;
/** A heartbeat with the last thing that it said. */
export type Heard = z.infer<typeof heardSchema>;
export type SerialCable = z.infer<typeof serialCableSchema>;

/** The cables of one host: its own port, and the host at the other end. */
export const cablesOf = (cables: readonly SerialCable[], host: string): { port: string; peer: string }[] =>
  cables.flatMap((ends) => {
    const [own, other] = ends[0]?.host === host ? ends : [...ends].reverse();
    return own?.host === host && other !== undefined ? [{ port: own.port, peer: other.host }] : [];
  });

/** Where a host writes its beat. The same in `resources/host/bin/heartbeat`. */
export const beatFile = (folder: string, clusterId: string, host: string): string =>
  `${folder}/.minime-heartbeat-${clusterId}-${host}`;

export const placeText = ({ via, place }: Pick<Heartbeat, 'via' | 'place'>): string =>
  via === 'serial' ? 'on the serial cable' : `in ${place}`;
