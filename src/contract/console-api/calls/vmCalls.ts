import { z } from 'zod';
import { copyDecisionSchema, copyPreviewSchema, copyStopSchema } from '../../vm/copies.ts';
import { lastScreenSchema } from '../../vm/guestWatch.ts';
import { replicaChangeSchema, replicaLossSchema, replicaStartSchema } from '../../vm/replicas.ts';
import { startStatesQuestionSchema, startStatesSchema } from '../../vm/startStates.ts';
import { vmUuidSchema } from '../../vm/vm.ts';
import { migrationTargetSchema } from '../../vm/vmMigration.ts';
import { vmNeedSchema } from '../../vm/vmNeeds.ts';
import { powerActions } from '../../vm/vmPower.ts';
import { snapshotChangeSchema, vmSnapshotsSchema } from '../../vm/vmSnapshot.ts';
import { startChoiceSchema, startOfferSchema } from '../../vm/vmStart.ts';
import { clusterId, nothing, ofNode, operationStarted, vmOnNode, vmsOnNodes } from './shapes.ts';

/** Calls that concern single VMs. */
export const vmCalls = {
  /** Resumes VMs that are paused on `node`. Rejects with `conflict` if some do not resume. */
  'vm.resume': {
    input: clusterId.extend({ node: z.string(), uuids: z.array(vmUuidSchema).min(1) }),
    output: nothing,
  },
  /**
   * Starts VMs, shuts them down, or applies another power action, each on its current host. The operation has
   * one step per VM, identified by UUID, and disappears from the list if all succeeded.
   */
  'vm.power': {
    input: clusterId.extend({
      action: z.enum([...powerActions, 'track-changes']),
      /** With `onVmware`, `node` is a VMware host. */
      vms: z.array(vmOnNode.extend({ onVmware: z.literal(true).optional() })).min(1),
    }),
    output: operationStarted,
  },
  /** What a VM needs from any host on which it starts. `node`: the host that has the VM. */
  'vm.needs': {
    input: ofNode.extend({ uuid: vmUuidSchema }),
    output: z.object({ needs: z.array(vmNeedSchema) }),
  },
  /** The screen of a VM when its guest was last found dead. `node`: the host that has the VM. */
  'vm.lastScreen': { input: ofNode.extend({ uuid: vmUuidSchema }), output: lastScreenSchema },
  /** Snapshots of a VM that an admin can revert to, oldest first. `node`: the host that has the VM. */
  'vm.snapshots': {
    input: clusterId.extend({ node: z.string(), uuid: vmUuidSchema }),
    output: vmSnapshotsSchema,
  },
  /** Takes a snapshot, reverts to it or deletes it. The operation has one step. */
  'vm.changeSnapshot': {
    input: clusterId.extend({ node: z.string(), uuid: vmUuidSchema, change: snapshotChangeSchema }),
    output: operationStarted,
  },
  /** Hosts to which the VMs could be migrated now, and why not to the others. */
  'vm.targets': {
    input: clusterId.extend({ vms: vmsOnNodes }),
    output: z.object({ targets: z.array(migrationTargetSchema) }),
  },
  /**
   * Migrates VMs live to the chosen host. The operation is like that of `vm.power`. If cancelled, VMs that
   * have not moved yet stay where they are.
   */
  'vm.migrate': { input: clusterId.extend({ vms: vmsOnNodes, to: z.string() }), output: operationStarted },
  /**
   * Hosts that could start a VM that is down. `node`: the host that has mounted the quorum disk with the VM's
   * definition. This is its home host, or a survivor if that one is down.
   */
  'vm.startTargets': { input: ofNode.extend({ uuid: vmUuidSchema }), output: startOfferSchema },
  /**
   * The ways to start several such VMs, judged by what the hosts last reported: first as the planner places them,
   * then all on one host.
   */
  'vm.startChoices': {
    input: clusterId.extend({ vms: vmsOnNodes }),
    output: z.object({ choices: z.array(startChoiceSchema) }),
  },
  /** Starts each VM on the host chosen for it. The operation is like that of `vm.power`. */
  'vm.startOn': {
    input: clusterId.extend({
      vms: z.array(vmOnNode.extend({ name: z.string(), to: z.string() })).min(1),
    }),
    output: operationStarted,
  },
  /**
   * For VMs that should run and are down: tries them again at once, or leaves them off until an admin starts
   * them.
   */
  'vm.decide': {
    input: clusterId.extend({
      uuids: z.array(vmUuidSchema).min(1),
      what: z.enum(['try-again', 'leave-off']),
    }),
    output: nothing,
  },
  /** What a decision about a copy would lose. `node`: the Linux host that reports the copy. */
  'copies.preview': { input: ofNode.extend(copyDecisionSchema.shape), output: copyPreviewSchema },
  /** Replicates VMs, changes how, or ends that. */
  'replica.set': { input: ofNode.extend(replicaChangeSchema.shape), output: nothing },
  /** Lists all states that a VM could start from. */
  'vm.states': { input: ofNode.extend(startStatesQuestionSchema.shape), output: startStatesSchema },
  /** Starts a VM that is down from the replica or old disks on `node`, or tells what that would lose. */
  'replica.start': { input: ofNode.extend(replicaStartSchema.shape), output: replicaLossSchema },
  /** Gives up the disks that a VM had on `node` before its failover. */
  'replica.discard': { input: ofNode.extend({ uuid: vmUuidSchema }), output: nothing },
  /** Makes a copy the VM, or removes it. */
  'copies.decide': { input: ofNode.extend(copyDecisionSchema.shape), output: nothing },
  /** Stops a copy that is not the VM. Does not wait for its guest. */
  'copies.stop': { input: ofNode.extend(copyStopSchema.shape), output: nothing },
} as const;
