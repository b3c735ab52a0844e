import { z } from 'zod';
import { vmUuidSchema } from '../vm/vm.ts';
import { vmResultSchema } from '../vm/vmPower.ts';
import { vmwareAddressSchema } from '../vmware/vmwareAddress.ts';
import { vmwareSettingsSchema } from '../vmware/vmwareSettings.ts';
import { moveCommandSchema } from './kvmMove.ts';

const empty = z.object({});
const by = z.string().max(200).optional();
const name = vmwareAddressSchema.shape.name;

/** `track-changes` switches changed block tracking on. Under the free licence, that restarts a VM that runs. */
export const vmwareActions = ['start', 'shut-down', 'force-off', 'track-changes'] as const;
export type VmwareAction = (typeof vmwareActions)[number];

/** Calls of the console about VMware hosts. It makes them on the keeper, or on any host while there is none. */
export const vmwareCalls = {
  /** The line that the console adds to `authorized_keys` on a new VMware host: of root, or on Workstation of its user. */
  'vmware.key': { params: empty, result: z.object({ line: z.string().regex(/^[\w-]+ [\w+/=]+ [\w-]+$/) }) },
  /**
   * Logs in with that key, creates the account for the API, pins the certificate, and has the host probed. For a known
   * host, it accepts a new address, host key and certificate, and renews the password. Workstation gets no account, and
   * may get other folders.
   */
  'vmware.add': {
    params: z.object({ host: vmwareAddressSchema.omit({ certificate: true }), by }),
    result: empty,
  },
  /** Removes account and key from the host, then forgets it. `force`: also if it does not answer. */
  'vmware.remove': { params: z.object({ name, force: z.boolean().optional(), by }), result: empty },
  /** Has the host probed again. */
  'vmware.probe': { params: z.object({ name }), result: empty },
  /** Sets where the cards of these port groups are connected on KVM. Null disconnects them. */
  'vmware.networks': {
    params: z.object({
      networks: z.record(z.string().max(1000), vmwareSettingsSchema.shape.networks.valueType.nullable()),
    }),
    result: empty,
  },
  /** Returns when it is done, or a guest has ignored its shutdown for five minutes. */
  'vmware.act': {
    params: z.object({ host: name, uuids: z.array(vmUuidSchema).min(1), action: z.enum(vmwareActions), by }),
    result: z.object({ results: z.array(vmResultSchema) }),
  },
  /** Returns once the command is checked. The section `vmware` shows how the moves go on. */
  'vmware.move': { params: z.object({ order: moveCommandSchema, by }), result: empty },
} as const;
