import { z } from 'zod';

/** A network of VMs whose uplink has no carrier on a host. */
export const deadUplinkSchema = z.object({
  /** What VMs are connected to: "bridge vmbr0", "network lan" or "card eno1". */
  network: z.string(),
  /** The network cards without a carrier. */
  cards: z.array(z.string()),
});
export type DeadUplink = z.infer<typeof deadUplinkSchema>;

/** Completes "not on n3:". */
export const noCarrierText = ({ network }: DeadUplink): string => `no carrier on the uplink of ${network}`;
