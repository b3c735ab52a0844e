import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { ChangePreview } from '../../../../src/contract/deployment/change.ts';
import { choiceWarnings } from '../../../../src/contract/deployment/choiceWarnings.ts';
import type { DeploymentSpec, FencingChoice } from '../../../../src/contract/deployment/deployment.ts';
import type { Finding } from '../../../../src/contract/finding.ts';
import { listed } from '../../../../src/contract/listed.ts';
import { checkChoices } from '../preflight/choices.ts';
import type { Leaver, Situation } from './situation.ts';

export const nothingToDo: ChangePreview = {
  id: '',
  title: 'Close the last change',
  steps: [
    'No change is unfinished: the last one has done all of its work, or none. The hosts stop reporting it.',
  ],
  protection: 'The cluster stays as it is. If that is not what you wanted, start the change again.',
  findings: [],
};

/** What a change will do, and what protection the cluster has afterwards. Pure. */
export function previewOf(situation: Situation): ChangePreview {
  const { intent, after, leaving, begun, supersedes } = situation;
  const erased = erasedBy(situation);
  const fates = leaving.map(({ nodeName, state }) => [nodeName, state]);
  const facts = [intent.after, intent.joining, intent.pauses, fates, supersedes && begun?.title];
  const names = leaving.map(({ nodeName }) => nodeName);
  const confirm = names.length === 1 ? names[0] : after.clusterName;
  return {
    id: createHash('sha256').update(JSON.stringify(facts)).digest('hex'),
    title: intent.title,
    steps: stepsOf(situation, erased),
    protection: protectionOf(after),
    leftAlone: leaving.flatMap(({ nodeName, state }) => (state === 'lost' ? [] : nodeName)),
    findings: [
      ...checkChoices(after).filter(({ severity }) => severity !== 'ok'),
      ...leaving.flatMap((leaver) => (leaver.state === 'lost' ? mustStayOff(leaver, situation) : [])),
      ...choiceWarnings(after).filter(({ id }) => id === 'fenced-by-admin' || id === 'no-watchdog'),
    ],
    ...(names.length + erased.length > 0 && { confirm }),
  };
}

/** The devices that get a new header or file system. Any that holds data is refused by the check. */
function erasedBy({ intent: { before, joining, isConfigured }, after }: Situation): string[] {
  if (isConfigured === true) return [];
  const pillsOf = ({ fencing }: DeploymentSpec) => (fencing.method === 'sbd-disk' ? fencing.devices : []);
  const devicesOf = ({ quorumDisks }: DeploymentSpec) =>
    quorumDisks.kind === 'device'
      ? joining.flatMap(({ nodeName }) => quorumDisks.devices[nodeName] ?? [])
      : [];
  const used = [...pillsOf(before), ...devicesOf(before)];
  return [...pillsOf(after), ...devicesOf(after)].filter((device) => !used.includes(device));
}

function stepsOf(situation: Situation, erased: readonly string[]): string[] {
  const { intent, after, leaving, formerWitnesses, begun, supersedes, isPaused } = situation;
  const { before, joining, pauses } = intent;
  const [old, wanted] = [before, after].map(({ fencing }) => ({ ...fencing, perHost: undefined }));
  const fallsBack = after.fencing.method === 'manual' && after.fencing.insteadOf !== undefined;
  const witness = after.witness?.address;
  const lines = [
    begun !== undefined &&
      `“${begun.title}” has not ended. ${supersedes ? 'This change includes what is left of it' : 'What is done already stays'}.`,
    (pauses || joining.length > 0) && 'The hosts are checked, and get the packages that they lack.',
    pauses &&
      'High availability is paused. VMs keep running. Until it is resumed, nothing fails over, and virtual IPs and backup disks are down.',
    ...leaving.map(leaveLine),
    erased.length > 0 &&
      `${listed(erased)} ${erased.length === 1 ? 'is' : 'are'} erased, unless data is found there.`,
    ...joining.map(
      ({ nodeName }) => `${nodeName} fetches the state of the VMs from the other hosts, and joins.`,
    ),
    witness !== undefined && witness !== before.witness?.address && `${witness} becomes the witness.`,
    witness === before.witness?.address &&
      intent.request.witness?.address !== undefined &&
      `${witness} is set up as the witness again.`,
    !isDeepStrictEqual(old, wanted) &&
      `Hosts are then fenced by ${fencingInWords(after.fencing)}${fallsBack ? ', because watchdogs need a third vote' : ''}.`,
    pauses &&
      `High availability is resumed${isPaused && begun === undefined ? ', which ends the present pause too' : ''}.`,
    ...formerWitnesses.map(({ address, hostId }) =>
      hostId === undefined
        ? `${address} is no longer the witness. It is not connected, and is left as it is.`
        : `${address} is no longer the witness. Its service stops, unless another cluster uses it.`,
    ),
  ];
  return lines.filter((line) => line !== false);
}

const leaveLine = ({ nodeName, state }: Leaver): string =>
  state === 'lost'
    ? `${nodeName} is dropped without being asked. The replicas and definitions of its VMs stay on the other hosts.`
    : `${nodeName} leaves, and Minime is removed from it. VMs on it keep running there, without protection.`;

function fencingInWords(fencing: FencingChoice): string {
  if (fencing.method === 'agent') return fencing.agent;
  const words = { manual: 'an admin', 'sbd-watchdog': 'their watchdogs', 'sbd-disk': 'a poison-pill disk' };
  return words[fencing.method];
}

function protectionOf({ hosts, witness, fencing }: DeploymentSpec): string {
  const names = listed(hosts.map(({ nodeName }) => nodeName));
  const members = `The hosts are ${names}${witness === undefined ? '' : `, with the witness ${witness.address}`}.`;
  if (fencing.method === 'manual')
    return `${members} If one fails, its VMs stay down until an admin confirms that it is off.`;
  const how = fencing.method === 'sbd-watchdog' ? 'its watchdog' : fencingInWords(fencing);
  return `${members} If one fails, it is fenced by ${how}, and its protected VMs restart by themselves.`;
}

function mustStayOff({ nodeName }: Leaver, { canTellOff }: Situation): Finding[] {
  if (canTellOff) return [];
  return [
    {
      id: 'host-taken-as-off',
      severity: 'warning',
      host: nodeName,
      title: `Minime cannot check that the old ${nodeName} is off, because the cluster engine is stopped.`,
      cause: 'If it still runs, its VMs could be started a second time.',
      remedy: 'Switch it off, and keep it off until it is reinstalled.',
    },
  ];
}
