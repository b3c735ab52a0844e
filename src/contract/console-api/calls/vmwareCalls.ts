import { z } from 'zod';
import { backupWork } from '../../backups/backupWork.ts';
import { vmwareCalls as ofHosts } from '../../host-api/vmwareCalls.ts';
import { vmwareFailoverCalls as ofFailover } from '../../host-api/vmwareFailoverCalls.ts';
import { vmwareAddressSchema, workstationSchema } from '../../vmware/vmwareAddress.ts';
import { hostAddressSchema } from '../inventory.ts';
import { clusterId, nothing, ofNode } from './shapes.ts';

/**
 * A host that the admin has added and that has turned out to be an ESXi host, or one of `vmware.findWorkstation`. It is
 * not in the inventory, and the core stays logged in to it until `vmware.add` or `vmware.dismiss`.
 */
export const foundEsxiSchema = z.object({
  id: z.string(),
  /** What it calls itself. */
  name: z.string(),
  /** Where this console has reached it, after applying ~/.ssh/config. */
  address: z.string(),
  sshPort: z.number().int(),
  /** As in known_hosts: the type, a space, and the key. */
  hostKey: z.string(),
  /** The same as `TYPE SHA256:…`. */
  fingerprint: z.string(),
  /** Set if it runs Workstation: the account of the login, and the folders that seem to hold its VMs, perhaps none. */
  workstation: z.object({ user: z.string(), folders: z.array(z.string()) }).optional(),
});
export type FoundEsxi = z.infer<typeof foundEsxiSchema>;

/** How the Linux hosts reach an ESXi host. */
export const esxiPlaceSchema = vmwareAddressSchema.omit({
  hostKey: true,
  certificate: true,
  workstation: true,
});
export type EsxiPlace = z.infer<typeof esxiPlaceSchema>;

const foundId = z.string();

/** Calls about VMware hosts. Those with the name of a call of the hosts are passed on to the keeper. */
export const vmwareCalls = {
  /** Logs in to a machine with Workstation as the owner of its VMs, without root access. It is then a found host. */
  'vmware.findWorkstation': { input: hostAddressSchema.omit({ readOnly: true }), output: nothing },
  /**
   * Authorises the cluster's key on a found host, and has the cluster set it up. If that fails, the key is removed again,
   * unless it was there before. `folders`: for Workstation, in place of those that were found.
   */
  'vmware.add': {
    input: clusterId.extend({
      foundId,
      host: esxiPlaceSchema,
      folders: workstationSchema.shape.folders.optional(),
    }),
    output: nothing,
  },
  /** Logs out of a found host, once attempts to add one have ended. */
  'vmware.dismiss': { input: z.object({ foundId }), output: nothing },
  'vmware.remove': {
    input: clusterId.extend(ofHosts['vmware.remove'].params.omit({ by: true }).shape),
    output: nothing,
  },
  'vmware.probe': { input: clusterId.extend(ofHosts['vmware.probe'].params.shape), output: nothing },
  'vmware.networks': { input: clusterId.extend(ofHosts['vmware.networks'].params.shape), output: nothing },
  'vmware.move': {
    input: clusterId.extend(ofHosts['vmware.move'].params.omit({ by: true }).shape),
    output: nothing,
  },
  'vmware.protect': {
    input: clusterId.extend(ofFailover['vmware.protect'].params.omit({ by: true }).shape),
    output: nothing,
  },
  'vmware.testBoard': {
    input: clusterId.extend(ofFailover['vmware.testBoard'].params.shape),
    output: ofFailover['vmware.testBoard'].result,
  },
  'vmware.toKvm': {
    input: clusterId.extend(ofFailover['vmware.toKvm'].params.omit({ by: true }).shape),
    output: nothing,
  },
  /** `confirm`: the name of the host, as the admin has typed it. */
  'vmware.confirmOff': {
    input: clusterId.extend({ target: vmwareAddressSchema.shape.name, confirm: z.string() }),
    output: nothing,
  },
  'vmware.planStop': {
    input: clusterId.extend(ofFailover['vmware.planStop'].params.omit({ by: true }).shape),
    output: nothing,
  },
  /** What an import on `node` would make. `backups.ask` starts it. */
  'vmware.previewImport': {
    input: ofNode.extend({ from: backupWork['preview-import'].params }),
    output: backupWork['preview-import'].result,
  },
} as const;
