import { z } from 'zod';
import type { HypervisorFacts } from '../../ports/hypervisorFacts.ts';
import { validJson } from '../../util/validJson.ts';

/**
 * What a host publishes about itself for its peers, as a node attribute in the Pacemaker CIB: small, present
 * on every host, and still there when the host is down.
 */
export const peerFactsSchema = z.object({
  format: z.literal(1),
  arch: z.string(),
  cpuModel: z.string().optional(),
  /** Absent up to 0.4.1. */
  processor: z
    .object({
      signature: z.string().max(100),
      flags: z.array(z.string().max(100)).max(1000),
      byLibvirt: z.string(),
    })
    .optional()
    .catch(undefined),
  acceleration: z.boolean(),
  machines: z.array(z.string()),
  networks: z.array(z.string()),
  bridges: z.array(z.string()),
  cards: z.array(z.string()),
  /** Shared folders that are on network storage there. */
  folders: z
    .array(z.object({ path: z.string(), type: z.string(), server: z.string().optional() }))
    .default([]),
});
export type PeerFacts = z.infer<typeof peerFactsSchema>;

export function composeFacts(
  hypervisor: HypervisorFacts,
  network: { bridges: string[]; cards: string[] },
  folders: PeerFacts['folders'] = [],
): PeerFacts {
  return {
    format: 1,
    arch: hypervisor.arch,
    acceleration: hypervisor.acceleration,
    machines: hypervisor.machines,
    networks: [...hypervisor.networks].sort(),
    bridges: [...network.bridges].sort(),
    cards: [...network.cards].sort(),
    folders,
    cpuModel: hypervisor.cpuModel,
    processor: hypervisor.processor,
  };
}

/**
 * Leaves out what cannot be parsed, for example because a newer host wrote it. That host then counts as
 * unknown.
 */
export function parseFacts(published: ReadonlyMap<string, string>): Map<string, PeerFacts> {
  const facts = new Map<string, PeerFacts>();
  for (const [node, text] of published) {
    const parsed = validJson(text, peerFactsSchema);
    if (parsed !== undefined) facts.set(node, parsed);
  }
  return facts;
}
