import { z } from 'zod';
import { loadSampleSchema, loadSpans } from '../../host-api/load.ts';
import { vmUuidSchema } from '../../vm/vm.ts';
import { hostGlanceSchema, hostPlacesSchema } from '../hostGlance.ts';
import { hostAddressSchema, memberIdentitySchema, promptAnswerSchema } from '../inventory.ts';
import { hostId, nothing, ofNode, operationStarted } from './shapes.ts';

/** Calls that concern single hosts, and the prompts for the admin. */
export const hostCalls = {
  'hosts.add': { input: hostAddressSchema, output: hostId },
  'hosts.remove': { input: hostId, output: nothing },
  'hosts.connect': { input: hostId, output: nothing },
  'hosts.disconnect': { input: hostId, output: nothing },
  /**
   * Load history, oldest first: of a host, of several hosts as if they were one, or of a VM across all hosts that it
   * may have run on.
   */
  'hosts.loadHistory': {
    input: z.object({
      hostIds: z.array(z.string()).min(1),
      span: z.enum(loadSpans),
      vm: vmUuidSchema.optional(),
    }),
    output: z.object({ samples: z.array(loadSampleSchema) }),
  },
  /** Null for a host that is embedded, or does not run Linux. */
  'hosts.glance': { input: hostId, output: z.object({ glance: hostGlanceSchema.nullable() }) },
  /** What dialogs offer instead of asking for it. */
  'hosts.places': { input: z.union([hostId, ofNode]), output: hostPlacesSchema },
  /** Keeps these `updaters` of the host's section `system` from restarting the engine. */
  'hosts.restrainUpdaters': {
    input: hostId.extend({ updaters: z.array(z.string().max(100)).max(50) }),
    output: nothing,
  },
  'hosts.sync': { input: hostId, output: operationStarted },
  /** The host reports progress and result in its section `system`. */
  'hosts.selfTest': { input: hostId.extend({ action: z.enum(['start', 'cancel']) }), output: nothing },
  /**
   * The admin confirms that these hosts are the members that they claim to be. Rejects with `conflict` if a
   * host now reports something other than what was shown.
   */
  'hosts.confirmMembers': {
    input: z.object({ members: z.array(hostId.extend({ identity: memberIdentitySchema })).min(1) }),
    output: nothing,
  },
  'prompts.answer': {
    input: z.object({ promptId: z.string(), answer: promptAnswerSchema }),
    output: nothing,
  },
} as const;
