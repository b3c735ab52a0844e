import type { HostSurvey } from '../../../contract/host-api/survey.ts';
import { surveyThroughEngine } from '../../cluster/survey/throughEngine.ts';
import { type Host, nodeNameOf } from '../../host.ts';

/*
 * `startVm` may find that this host is receiving its VM by live migration. If the sender has died, the
 * half-received VM must be dropped before the VM can start. This file finds out whether a sender may be
 * alive.
 */

/** How long we wait for the survey of another host. A host whose libvirt hangs takes 6 s to answer. */
const directSurveyMs = 8000;
/**
 * How long we wait for a host that does not answer calls, and is asked through the engine instead. An agent
 * that was just restarted still answers in this time.
 */
const engineSurveyMs = 10_000;

/** A host that was asked for its survey. */
interface AskedHost {
  name: string;
  online: boolean;
  /** Undefined if the host did not answer. */
  survey: HostSurvey | undefined;
}

/**
 * Says why a VM that is arriving here by live migration must not be dropped. Undefined if no other host can
 * be sending it. We check this ourselves, because the host that wants the VM started here may not reach the
 * sender, and so not know that the VM runs there.
 *
 * | another host | conclusion |
 * | --- | --- |
 * | reports that it runs the VM | it is sending the VM |
 * | reports that it does not | it is not sending |
 * | does not answer, and was fenced | it is not sending |
 * | does not answer otherwise | it may be sending |
 *
 * If a silent host is dead or is sending nothing, libvirt ends the migration within half a minute, and the VM
 * can start then.
 */
export async function reasonToKeepArriving(host: Host, uuid: string): Promise<string | undefined> {
  const self = await nodeNameOf(host);
  const { members } = await host.engine.state();
  const others = members.filter(({ name }) => name !== self);
  const answers = await Promise.all(others.map((member) => askUnlessFenced(host, member)));
  const asked = answers.filter((answer) => answer !== undefined);

  // A silent host that is still online in the cluster is asked again, through the engine.
  const silent = asked.filter(({ survey }) => survey === undefined);
  const silentMembers = silent.filter(({ online }) => online).map(({ name }) => name);
  const indirect = await surveyThroughEngine(host, silentMembers, { vms: [uuid], timeoutMs: engineSurveyMs });

  const direct = asked.map(({ survey }) => survey).filter((survey) => survey !== undefined);
  const sender = [...direct, ...indirect].find(({ running }) => running.some((vm) => vm.uuid === uuid));
  if (sender !== undefined) return `${sender.host} is moving it there.`;
  const stillSilent = silent.find(({ name }) => !indirect.some((survey) => survey.host === name));
  if (stillSilent !== undefined) return `${stillSilent.name} may be moving it there, and does not answer.`;
  return undefined;
}

/** Asks a host for its survey. Resolves with undefined if the host was fenced, and so cannot be sending. */
async function askUnlessFenced(
  host: Host,
  { name, online }: { name: string; online: boolean },
): Promise<AskedHost | undefined> {
  const loss = online ? undefined : await host.engine.lossOf(name);
  const isFenced = loss?.state === 'fenced';
  if (isFenced && loss.doubtful !== true) return undefined;
  // A fencing is doubtful if it rests on an admin's word, or may be older than this loss. Such a host is
  // asked too, and its fencing counts only if it does not answer.
  const survey = await surveyOf(host, name);
  return isFenced && survey === undefined ? undefined : { name, online, survey };
}

const surveyOf = (host: Host, name: string): Promise<HostSurvey | undefined> =>
  host.peers.call(name, 'survey', {}, { timeoutMs: directSurveyMs }).catch((error: unknown) => {
    host.log.info({ error, peer: name }, 'cannot ask a host whether it is migrating a VM here');
    return undefined;
  });
