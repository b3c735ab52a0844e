import { type ReactNode, useState } from 'react';
import { shownPlace } from '../../../../contract/backups/machinePlace.ts';
import { webhookUrlSchema } from '../../../../contract/cluster/notifications.ts';
import { TextField } from '../../../components/fields/TextField.tsx';
import { useCall, useConsole } from '../../../store/ConsoleContext.tsx';
import { selectPolicies } from '../../../store/selectors/policy.ts';
import { type BackupSite } from '../backupSite.ts';
import { scheduleWord } from '../backupWords.ts';
import { texts } from '../texts/index.ts';
import { useSettings } from '../useSettings.ts';
import { type Proposal } from './proposal.ts';
import {
  type RecoveredJob,
  recoveredJobs,
  recoveredNotifications,
  recoveredPolicy,
  type Secrets,
  withJobs,
} from './siteSettings.ts';
import { type Choice, isTicked, Tick, TickGroup, type Ticks } from './Tick.tsx';

const words = texts.recovery;

// A job sends VMs to its repository, so one that the admin has not added is never proposed.
const jobChoice = ({ job, adds }: RecoveredJob): Choice => ({
  key: `job/${job.name}`,
  label: words.job(job.name, job.repository, scheduleWord(job.schedule)),
  description: adds.length === 0 ? undefined : words.adds(adds.map(({ folder }) => shownPlace(folder))),
  isProposed: adds.length === 0,
});

/** Offers the jobs, priorities and notifications of the lost site. `apply` resolves with false if a field is invalid. */
export function useSiteSettings(
  { cluster, clusterId, backups }: BackupSite,
  proposal: Proposal,
  ticks: Ticks,
): { fields: ReactNode; isAnyTicked: boolean; lacksSecrets: boolean; apply: () => Promise<boolean> } {
  const call = useCall();
  const set = useSettings(clusterId, backups);
  const inForce = useConsole((state) => selectPolicies(state)[cluster.key]);
  const [secrets, setSecrets] = useState<Secrets>({});
  const [problems, setProblems] = useState<Secrets>({});
  const revisions = {
    policy: inForce?.policy.revision ?? 0,
    notifications: inForce?.section.notifications?.revision ?? 0,
  };
  // What a site has set is newer than its own record. After a removal, the same machines get the same ID.
  const isOwn = proposal.site?.id === clusterId;
  const jobs = isOwn && backups.settings.jobs.length > 0 ? [] : recoveredJobs(proposal, backups.settings);
  const policy = isOwn && revisions.policy > 0 ? undefined : proposal.policy;
  const view = isOwn && revisions.notifications > 0 ? undefined : proposal.notifications;
  const choice = (key: keyof typeof revisions, what: string): Choice => ({
    key,
    label: words[key],
    description: revisions[key] === 0 ? what : `${what} ${words.replaces}`,
    isProposed: revisions[key] === 0,
  });
  const priorities = policy && choice('policy', words.tiers(policy.tiers.map(({ name }) => name)));
  const notifications = view && choice('notifications', words.mail(view.email?.to ?? [], view.smtp?.host));
  const apply = async (): Promise<boolean> => {
    if (view !== undefined && isTicked(ticks, notifications)) {
      const settings = recoveredNotifications(view, secrets);
      const wrong = (['webhook', 'ping'] as const).flatMap((name) => {
        const problem = settings[name] && webhookUrlSchema.safeParse(secrets[name]).error?.issues[0]?.message;
        return problem ? [[name, problem] as const] : [];
      });
      setProblems(Object.fromEntries(wrong));
      if (wrong.length > 0) return false;
      await call('notifications.set', { clusterId, settings, revision: revisions.notifications });
      ticks.set('notifications', false);
    }
    if (policy !== undefined && isTicked(ticks, priorities)) {
      const hosts = cluster.hosts.map(({ name }) => name);
      await call('policy.set', { clusterId, policy: recoveredPolicy(policy, hosts, revisions.policy) });
      ticks.set('policy', false);
    }
    const chosen = jobs.filter((job) => isTicked(ticks, jobChoice(job)));
    if (chosen.length > 0) await set((settings) => withJobs(settings, chosen));
    return true;
  };
  const secret = (name: keyof Secrets, of: string | undefined): ReactNode =>
    of === undefined ? null : (
      <TextField
        label={words.secrets[name](of)}
        type={name === 'password' ? 'password' : 'text'}
        value={secrets[name] ?? ''}
        problem={problems[name]}
        help={words.secretHelp}
        onChange={(value) => setSecrets({ ...secrets, [name]: value })}
      />
    );
  const choices = [...jobs.map(jobChoice), priorities, notifications].filter((one) => one !== undefined);
  const fields =
    choices.length === 0 ? null : (
      <>
        <TickGroup label={words.settings}>
          {choices.map((one) => (
            <Tick key={one.key} ticks={ticks} choice={one} />
          ))}
        </TickGroup>
        {isTicked(ticks, notifications) ? (
          <>
            {secret('password', view?.smtp?.user && `${view.smtp.user} at ${view.smtp.host}`)}
            {secret('webhook', view?.webhook?.server)}
            {secret('ping', view?.ping?.server)}
          </>
        ) : null}
      </>
    );
  const lacksSecrets =
    isTicked(ticks, notifications) &&
    [
      view?.smtp?.user && !secrets.password,
      view?.webhook && !secrets.webhook,
      view?.ping && !secrets.ping,
    ].includes(true);
  return { fields, isAnyTicked: choices.some((one) => isTicked(ticks, one)), lacksSecrets, apply };
}
