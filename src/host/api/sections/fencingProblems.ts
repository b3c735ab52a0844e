import { lastFencing } from '../../../contract/cluster/clusterState.ts';
import { eitherName } from '../../../contract/cluster/fencingNames.ts';
import { askAdminAgent } from '../../../contract/cluster/fencingTime.ts';
import type { Finding } from '../../../contract/finding.ts';
import { type EngineState, pacemakerAnswers, type WitnessState } from '../../ports/clusterEngine.ts';

/** What keeps the cluster from fencing a failed host, and so from starting its VMs elsewhere. Pure. */
export function judgeFencing(
  { fencing, members, inMaintenance, witness, quorate }: EngineState,
  self: string,
): Finding[] {
  const problems: Finding[] = inMaintenance === true ? [maintenanceMode] : [];
  // Only Pacemaker knows whether it fences.
  if (pacemakerAnswers({ members }) && !fencing.enabled) {
    problems.push({
      id: 'fencing-disabled',
      severity: 'error',
      title: 'Fencing is switched off: no failover can be safe.',
      cause: `The cluster property ${eitherName('stonith-enabled')} is not true.`,
      remedy: 'Set it to true, and test fencing.',
    });
  } else if (fencing.method === 'none') {
    problems.push({
      id: 'fencing-missing',
      severity: 'error',
      title: 'No fence method is configured, so the VMs of a failed host cannot restart elsewhere.',
      remedy: 'Deploy again with a fence method.',
    });
  }
  if (witness !== undefined) problems.push(...judgeWitness(witness, { members, quorate }, self));
  const byAdmin = fencing.agents.includes(askAdminAgent);
  const names = new Set(members.map(({ name }) => name));
  for (const { path, readable, slots } of fencing.devices) {
    if (!readable) {
      problems.push({
        id: 'poison-pill-unreadable',
        severity: 'error',
        host: self,
        subject: path,
        title: `The poison-pill disk ${path} cannot be read.`,
        cause: 'It is gone, does not answer, or holds no SBD header.',
        remedy: 'Check the storage; without this disk a host cannot be fenced through it.',
      });
    }
    for (const { host, message } of slots) {
      if (message === 'clear' || !names.has(host)) continue;
      problems.push({
        id: 'poison-pill-pending',
        severity: 'warning',
        host,
        subject: path,
        title: `A poison pill (${message}) is waiting for ${host} on ${path}.`,
        cause: `${host} has not read it, or has not come back since.`,
        remedy: `${host} clears it when it starts. Clear it yourself only if it is still there after that.`,
        command: `sbd -d ${path} message ${host} clear`,
      });
    }
  }
  for (const { name, online } of members) {
    if (lastFencing(fencing.history, name)?.outcome !== 'failed' || (byAdmin && online)) continue;
    problems.push({
      id: 'fencing-failed',
      severity: 'error',
      host: name,
      title: `${name} could not be fenced.`,
      cause: byAdmin ? 'This cluster has no fence device.' : 'The fence device gave an error or no answer.',
      remedy: online
        ? 'Repair the fence device, then run a fence test.'
        : `${byAdmin ? 'Power' : 'Repair the fence device. Or power'} ${name} off, and confirm that on the Overview, or with vmcl confirm-off ${name}.`,
    });
  }
  return problems;
}

function judgeWitness(
  { address, votes, client, dropsVote }: WitnessState,
  { members, quorate }: Pick<EngineState, 'members' | 'quorate'>,
  self: string,
): Finding[] {
  const about = { host: self, subject: address };
  const partner = members.find(({ online }) => !online)?.name;
  const isAlone = partner !== undefined;
  // A host that waits for its partner does not ask the witness, unless it is the survivor.
  if (!quorate && (!isAlone || client !== 'unanswered')) return [];
  if (!votes) {
    const title = `${self} has no vote from the witness ${address}.`;
    return [{ id: 'witness-lost', severity: 'error', ...about, title, ...withoutWitness(partner, quorate) }];
  }
  if (dropsVote !== true) return [];
  return [
    isAlone
      ? {
          id: 'witness-needed',
          severity: 'warning',
          ...about,
          title: `${self} has quorum only with the witness ${address}.`,
          remedy: 'Do not restart the witness until the other host is back: this host may reset itself.',
        }
      : {
          id: 'witness-rule-outdated',
          severity: 'warning',
          ...about,
          title: `While the other host is away, ${self} would lose quorum if the witness is silent for seconds.`,
          cause: 'An earlier release has deployed this cluster.',
          remedy: 'Deploy the cluster again. No VM stops for that.',
        },
  ];
}

/** `partner`: the other host, if it is away. */
function withoutWitness(partner: string | undefined, quorate: boolean): Pick<Finding, 'cause' | 'remedy'> {
  const check = 'Check corosync-qnetd and TCP port 5403 there';
  if (partner === undefined)
    return {
      cause: 'If either host now fails, the other loses quorum, and may reset itself.',
      remedy: `${check}, and corosync-qdevice on this host. If the witness is gone for good, use “Change the witness”.`,
    };
  if (quorate)
    return {
      cause: 'It goes on alone, but would start no VM by itself after a boot.',
      remedy: `${check}. Do not restart or reload Corosync or corosync-qdevice on this host: it would lose quorum, and may reset itself.`,
    };
  return {
    cause: `It starts no VM until the witness or ${partner} is back.`,
    remedy: `${check}. If both stay away, power ${partner} off and confirm that on the Overview, or with vmcl confirm-off ${partner}.`,
  };
}

const maintenanceMode: Finding = {
  id: 'engine-in-maintenance',
  severity: 'error',
  title: 'Pacemaker is in maintenance mode: if a host fails, its VMs stay down.',
  cause:
    'The cluster property maintenance-mode is true. An admin set it, or a removal of the cluster was interrupted.',
  remedy: 'End it when the maintenance is over.',
  command: 'crm_attribute --type crm_config --name maintenance-mode --delete',
};
