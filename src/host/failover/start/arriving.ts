import type { HostSurvey } from '../../../contract/host-api/survey.ts';
import { surveyThroughEngine } from '../../cluster/survey/throughEngine.ts';
import { type Host, nodeNameOf } from '../../host.ts';

/** How long we wait for the survey of another host. A host whose libvirt hangs takes 6 s to answer. */
const askMs = 8000;
/**
 * How long we wait for a host that does not answer calls, and is asked through the engine instead. An agent
 * that was just restarted still answers in this time.
 */
const answerMs = 10_000;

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
  const answers = await Promise.all(
    others.map(async ({ name, online }) => {
      const loss = online ? undefined : await host.engine.lossOf(name);
      const isFenced = loss?.state === 'fenced';
      // A fencing is doubtful if it rests on an admin's word, or may be older than this loss. The host is
      // then asked too.
      if (isFenced && loss.doubtful !== true) return [];
      const survey = await surveyOf(host, name);
      // If such a host does not answer, its fencing counts.
      return isFenced && survey === undefined ? [] : [{ name, online, survey }];
    }),
  );
  const asked = answers.flat();
  const silent = asked.filter(({ survey }) => survey === undefined);
  const silentMembers = silent.filter((one) => one.online).map(({ name }) => name);
  const indirect = await surveyThroughEngine(host, silentMembers, { vms: [uuid], timeoutMs: answerMs });
  const surveys = [...asked.flatMap(({ survey }) => survey ?? []), ...indirect];
  const sender = surveys.find(({ running }) => running.some((vm) => vm.uuid === uuid));
  if (sender !== undefined) return `${sender.host} is moving it there.`;
  const mute = silent.find(({ name }) => !indirect.some((survey) => survey.host === name));
  return mute === undefined ? undefined : `${mute.name} may be moving it there, and does not answer.`;
}

const surveyOf = (host: Host, name: string): Promise<HostSurvey | undefined> =>
  host.peers.call(name, 'survey', {}, { timeoutMs: askMs }).catch((error: unknown) => {
    host.log.info({ error, peer: name }, 'cannot ask a host whether it is migrating a VM here');
    return undefined;
  });
