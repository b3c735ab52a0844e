/** Programs that install updates by themselves, and can thereby restart the engine under running VMs. */

export interface Updater {
  /** What it does as it is set up now, in one sentence. */
  risk: string;
  /** The file that ends the risk, and what changes with it. Absent if the program has no folder for such files. */
  remedy?: { path: string; content: string; effect: string };
  /** What the admin must do instead. */
  byHand?: string;
}

const origin = 'Minime wrote this file, and deletes it when the host leaves its cluster.';

/** apt reads its files in alphabetical order, and the last value counts. Lists add up. */
const ofApt = (name: string, setting: string, effect: string): NonNullable<Updater['remedy']> => ({
  path: `/etc/apt/apt.conf.d/zz-minime-${name}`,
  content: `// ${origin}\n${setting}\n`,
  effect,
});

/** These programs have no list of exceptions that another file can add to, so their service is kept from running. */
const ofUnit = (unit: string, program: string): Updater => ({
  risk: `${unit}.timer installs updates, also those of the cluster software.`,
  remedy: {
    path: `/etc/systemd/system/${unit}.service.d/minime.conf`,
    content: `# ${origin}\n[Unit]\nConditionPathExists=!/etc/minime/host.json\n`,
    effect: `${program} no longer installs anything, not even security updates.`,
  },
});

const table = {
  'unattended-upgrades': {
    risk: 'unattended-upgrades installs updates of Corosync and Pacemaker, which restart them.',
    remedy: ofApt(
      'hold',
      'Unattended-Upgrade::Package-Blacklist { "corosync"; "pacemaker"; "sbd$"; };',
      'unattended-upgrades leaves out Corosync, Pacemaker and SBD. It still installs all other updates.',
    ),
  },
  'automatic-reboot': {
    risk: 'unattended-upgrades reboots the host, perhaps all hosts in the same minute.',
    remedy: ofApt(
      'reboot',
      'Unattended-Upgrade::Automatic-Reboot "false";',
      'unattended-upgrades no longer reboots the host.',
    ),
  },
  needrestart: {
    risk: 'needrestart restarts Corosync and Pacemaker after an unattended update of a library that they use.',
    remedy: {
      path: '/etc/needrestart/conf.d/zz-minime.conf',
      content: `# ${origin}\n$nrconf{override_rc}{qr(^(corosync|pacemaker|sbd))} = 0;\n`,
      effect: 'needrestart no longer restarts Corosync, Pacemaker and SBD.',
    },
  },
  'cron-apt': {
    risk: 'cron-apt installs updates, also those of the cluster software.',
    byHand: 'Add --download-only to the upgrade in /etc/cron-apt/action.d.',
  },
  'dnf-automatic': ofUnit('dnf-automatic', 'dnf-automatic'),
  'dnf-automatic-install': ofUnit('dnf-automatic-install', 'dnf-automatic'),
  'dnf5-automatic': ofUnit('dnf5-automatic', 'dnf5 automatic'),
  'os-update': ofUnit('os-update', 'os-update'),
  'transactional-update': {
    ...ofUnit('transactional-update', 'transactional-update'),
    risk: 'transactional-update.timer installs updates, and has the host rebooted.',
  },
  'yast-online-update': {
    risk: "YaST's automatic online update installs patches, also those of the cluster software.",
    byHand: 'Switch it off with "yast2 online_update_configuration".',
  },
} satisfies Record<string, Updater>;

export type UpdaterId = keyof typeof table;
export const updaters: Readonly<Record<UpdaterId, Updater>> = table;

/** A newer host may report others, which this leaves out. */
export const knownUpdaters = (ids: readonly string[] = []): UpdaterId[] =>
  ids.filter((id): id is UpdaterId => Object.hasOwn(updaters, id));

/** All files that a remedy can have written. */
export const remedyFiles: readonly string[] = Object.values(updaters).flatMap(
  ({ remedy }) => remedy?.path ?? [],
);
