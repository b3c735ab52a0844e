import type { SmtpSecurity, WebhookForm } from '../../../contract/cluster/notifications.ts';
import { listed } from '../../../contract/listed.ts';
import type { UnfencedHost } from '../../../health/site/failovers.ts';

export const texts = {
  title: (cluster: string) => `Notifications of ${cluster}`,
  notManaged: 'This cluster was not deployed by Minime',
  notManagedHint: 'Minime sends notifications only from clusters that it deployed.',
  reading: 'Reading the settings',
  unreachable: 'No host can be reached',
  unreachableHint: 'The settings are shown as soon as one responds.',
  outdated: 'The hosts cannot send notifications yet',
  outdatedHint: 'Their host program is older than this console. Update it on the Hosts page.',
  notConfigured: 'Not configured',
  setBy: (admin: string) => `Set by ${admin}`,
  notShown: {
    title: (notification: string) => `Your desktop did not show the notification "${notification}"`,
    remedy:
      'Allow notifications from Minime, or from its browser, in the settings of your system. On macOS, an unsigned Minime cannot notify, but "minime --web" can.',
  },
  form: {
    intro:
      'The hosts send these themselves, even when Minime is closed: when VMs go down, wait for you or run again, and when they have no recent backup. No restart waits for a notification.',
    email: 'E-mail',
    sendEmail: 'Send e-mail',
    to: 'To',
    toHelp: 'Separate addresses by commas, or paste them from your mail program.',
    from: 'From',
    fromHelp: "Leave empty to use the default of the host's mail system.",
    senderHelp: 'An address that the server lets you send from.',
    noSender: 'Enter the address of the sender.',
    webhook: 'Webhook',
    post: 'Post to a webhook',
    postHint: 'To a chat, a push service or a program of your own. Retried for a day if delivery fails.',
    service: 'Service',
    services: {
      json: 'JSON, for Mattermost or your own program',
      slack: 'Slack',
      discord: 'Discord',
      teams: 'Microsoft Teams',
      ntfy: 'ntfy',
      gotify: 'Gotify',
    } satisfies Record<WebhookForm, string>,
    addresses: {
      json: 'Any address that takes a POST.',
      slack: 'The URL of an incoming webhook.',
      discord: 'The webhook URL of a channel.',
      teams: 'The URL of a workflow that posts webhook alerts to a channel.',
      ntfy: 'The URL of the topic, e.g. https://ntfy.sh/TOPIC.',
      gotify: 'With the token of an application: https://SERVER/message?token=TOKEN.',
    } satisfies Record<WebhookForm, string>,
    basic:
      'For an SMTP server, more services, a ping and a daily summary, update the host program on the Hosts page.',
    unencrypted: 'This address is not encrypted',
    unencryptedHint:
      'Anyone on the network path can read the messages, and the address, which is all they need to post. Use https:// if the server offers it.',
    certificate: 'Certificate of the webhook',
    url: 'Address',
    urlHelp: 'Stored encrypted, and not shown again.',
    newUrl: (server: string) => `New address, in place of the one at ${server}`,
    newUrlHelp: 'Leave empty to keep the current one. It is not shown, because anyone who knows it can post.',
    save: 'Save',
    undo: 'Undo',
    notSaved: 'Not saved: correct the marked fields above.',
    noAddress: 'Enter at least one e-mail address.',
    wrongAddress: (address: string) => `${address} is not an e-mail address.`,
    tooManyAddresses: 'Enter at most 20 addresses.',
  },
  smtp: {
    useServer: 'Send through an SMTP server',
    useServerHint: 'Otherwise each host needs a working mail system of its own (sendmail).',
    host: 'Server',
    wrongHost: 'This is not a valid name or IP address.',
    security: 'Encryption',
    securities: { starttls: 'STARTTLS', tls: 'TLS', none: 'None' } satisfies Record<SmtpSecurity, string>,
    port: 'Port',
    portHelp: (usual: number) => `Leave empty to use ${usual}. Port 465 always uses TLS.`,
    user: 'User',
    userHelp: 'Leave empty if the server needs no login.',
    noUser: 'Enter the user that this password belongs to.',
    password: 'Password',
    keepPassword: 'Leave empty to keep the current one.',
    noPassword: 'Enter the password.',
    passwordAgain: 'Enter the password again: server, port, user or certificate has changed.',
    certificate: 'Certificate',
    certificateHelp:
      "Only if no public CA signed the server's certificate: paste it, or that of your CA, as PEM.",
  },
  routine: 'Signs of life',
  ping: {
    call: 'Ping a monitor while all is well',
    callHint:
      'A dead host sends nothing. Healthchecks or Uptime Kuma alerts you when the pings stop: if a host is gone, VMs stay down or backups are missing.',
    certificate: 'Certificate of the ping',
    url: 'Ping address',
    newUrl: (server: string) => `New ping address, in place of the one at ${server}`,
    period: 'Called every 2 minutes: have the monitor expect it every 5, with a grace time of 5.',
    keep: 'Leave empty to keep the current one.',
  },
  summary: {
    send: 'Send a daily summary of backups',
    sendHint: 'One message for all hosts, by e-mail and webhook.',
    time: 'Time',
    timeHelp: 'Local time of the hosts, e.g. 08:00.',
    noChannel: 'Turn on e-mail or a webhook: the summary is sent through them.',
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
    columns: { host: 'Host', email: 'E-mail', webhook: 'Webhook', ping: 'Ping' },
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
      'no-quorum': (cluster: string) => `${cluster}: without it there is no quorum, so no VM restarts.`,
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
