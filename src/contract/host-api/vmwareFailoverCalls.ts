import { z } from 'zod';
import { drillSchema, rehearsalSchema } from '../cluster/drill.ts';
import { findingSchema } from '../finding.ts';
import { vmUuidSchema } from '../vm/vm.ts';
import { boardSchema } from '../vmware/board.ts';
import { vmwareAddressSchema } from '../vmware/vmwareAddress.ts';
import { kvmFallbackSchema } from '../vmware/vmwareSettings.ts';

const empty = z.object({});
const by = z.string().max(200).optional();
const name = vmwareAddressSchema.shape.name;
const uuids = z.array(vmUuidSchema).min(1).max(500);

/** Calls of the console about the failover of ESXi hosts. It makes them on the keeper. */
export const vmwareFailoverCalls = {
  /**
   * Protects exactly these hosts. `boards`, by host: null removes a board, and hosts that are not named keep theirs.
   * Changes nothing if a new board does not answer.
   */
  'vmware.protect': {
    params: z.object({
      hosts: z.array(name).max(200),
      boards: z.record(name, boardSchema.nullable()).optional(),
      by,
    }),
    result: empty,
  },
  /** Asks `board`, or else the stored one, about the power of a host. Changes nothing. */
  'vmware.testBoard': {
    params: z.object({ name, board: boardSchema.optional() }),
    result: z.object({ power: z.enum(['on', 'off']) }),
  },
  /** Lets VMs start on KVM from their last restore point if no ESXi host can take them. Null withdraws that. */
  'vmware.toKvm': { params: z.object({ uuids, target: kvmFallbackSchema.nullable(), by }), result: empty },
  /** The admin's word that a silent host is off. Dangerous if it is not true, so the console has its name typed first. */
  'vmware.confirmOff': { params: z.object({ target: name, by }), result: empty },
  /** Begins or ends a planned stop of a host. */
  'vmware.planStop': { params: z.object({ name, stopped: z.boolean(), by }), result: empty },
  /** As `vm.decide`, for VMs of ESXi hosts. */
  'vmware.decide': {
    params: z.object({ uuids, what: z.enum(['try-again', 'leave-off']), by }),
    result: empty,
  },
  /** As `drill.rehearse`. */
  'vmware.rehearse': { params: z.object({ target: name }), result: rehearsalSchema },
  /** As `drill.begin`, through the board. The host stays off until an admin switches it on. */
  'vmware.drill': {
    params: z.object({ target: name, by: z.string().max(200), expected: drillSchema.shape.expected }),
    result: z.object({ ok: z.boolean(), seconds: z.number(), problem: findingSchema.optional() }),
  },
} as const;
