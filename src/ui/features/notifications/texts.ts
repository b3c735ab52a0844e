import { listed } from '../../../contract/listed.ts';
import type { UnfencedHost } from '../../store/selectors/failovers.ts';

export const texts = {
  title: (cluster: string) => `Notifications of ${cluster}`,
  context: 'Cluster',
  notManaged: 'This cluster was not deployed by Minime',
  notManagedHint: 'Minime sends notifications only from clusters that it deployed.',
  reading: 'Reading the settings',
  unreachable: 'No host of this cluster can be reached',
  unreachableHint: 'The settings are shown as soon as one responds.',
  outdated: 'The hosts cannot send notifications yet',
  outdatedHint: 'Their host program is older than this console. Update it on the Hosts page.',
  notConfigured: 'Not configured',
  setBy: (admin: string) => `Set by ${admin}`,
  form: {
    intro:
      'The hosts send these themselves, even when Minime is closed: when a failover begins, waits for you or ends, when fencing fails, and when VMs have no recent backup. A failover never waits for a notification.',
    email: 'E-mail',
    sendEmail: 'Send e-mail',
    sendEmailHint: 'Through the mail system of each host (sendmail).',
    to: 'To',
    toHelp: 'Several addresses are separated by commas.',
    from: 'From',
    fromHelp: "Leave empty to use the default of the host's mail system.",
    webhook: 'Webhook',
    post: 'Post to a webhook',
    postHint:
      'JSON for an incoming webhook of Slack or Mattermost, or for a program of your own. Retried if delivery fails.',
    unencrypted: 'This address is not encrypted',
    unencryptedHint:
      'Anyone on the network path can read the messages, and the address, which is all they need to post. Use https:// if the server offers it.',
    url: 'Address',
    urlHelp: 'Stored encrypted with the cluster key, and not shown again.',
    newUrl: (server: string) => `New address, in place of the one at ${server}`,
    newUrlHelp: 'Leave empty to keep the current one. It is not shown, because anyone who knows it can post.',
    save: 'Save',
    undo: 'Undo',
    noAddress: 'Enter at least one e-mail address.',
    wrongAddress: (address: string) => `${address} is not an e-mail address.`,
    tooManyAddresses: 'Enter at most 20 addresses.',
  },
  test: {
    title: 'Test',
    summary: 'Each connected host sends one message, since any of them may have to notify you.',
    send: 'Send test',
    sending: 'The hosts are sending…',
    notConnected: 'No host is connected.',
    saveFirst: 'Save first: the test uses the saved settings.',
    nothingSet: 'Nothing is configured.',
    results: 'Test results',
    columns: { host: 'Host', email: 'E-mail', webhook: 'Webhook' },
    noResponse: 'No response.',
    mailAccepted: 'Accepted by the mail system',
    accepted: 'Accepted',
    notSet: 'not set',
  },
  /** Shown by the desktop. `failover` is the title of a failover. */
  desktop: {
    begun: (failover: string) => `${failover} has begun`,
    restarting: (cluster: string, by: string, failed: readonly string[]) =>
      `${cluster}: ${by} is restarting the VMs of ${listed(failed)}.`,
    interrupted: (failover: string) => `${failover} was interrupted`,
    notContinued: (cluster: string) => `${cluster}: no connected host is working on it.`,
    ended: (failover: string) => `${failover} has ended`,
    outcome: (cluster: string, outcome: string) => `${cluster}: ${outcome}.`,
    needsYou: (host: string) => `${host} needs your attention`,
    /** Why a failed host needs the admin, after the name of its cluster. */
    unfenced: {
      failed: (cluster: string) =>
        `${cluster}: it could not be fenced. Its VMs stay down until you confirm that it is off.`,
      left: (cluster: string) =>
        `${cluster}: it has left the cluster. Its VMs do not restart elsewhere until you confirm that it is off.`,
      'runs-on': (cluster: string) =>
        `${cluster}: its cluster engine has stopped. Its VMs still run, but are not protected.`,
      alive: (cluster: string) =>
        `${cluster}: it is cut off from the network, but alive. Its VMs stay there.`,
      unproved: (cluster: string) =>
        `${cluster}: it may still be running. Its VMs do not restart elsewhere until you confirm that it is off.`,
      awaited: (cluster: string) =>
        `${cluster}: it has not come back. No VM starts until it does, or until you confirm that it is off.`,
    } satisfies Record<Exclude<UnfencedHost['fencing'], 'under-way'>, (cluster: string) => string>,
  },
};
