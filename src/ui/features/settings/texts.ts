import type { Snapshot } from '../../../contract/console-api/consoleApi.ts';
import type { Settings } from '../../../contract/console-api/inventory.ts';

export const texts = {
  title: 'Settings',
  appearance: 'Appearance',
  theme: 'Theme',
  themes: { system: 'Match system', light: 'Light', dark: 'Dark' } satisfies Record<
    Settings['theme'],
    string
  >,
  learn: 'Learn',
  about: 'About',
  version: 'Version',
  minime: (version: string) => `Minime ${version}`,
  shell: 'Shell',
  shells: {
    electron: 'Desktop window',
    web: 'Web page served by this machine only',
  } satisfies Record<Snapshot['app']['shell'], string>,
  secrets: 'Secrets',
  secretStorages: {
    'system-keyring': "Secrets that you let Minime remember are kept in this system's keyring.",
    'passphrase-file':
      'Secrets that you let Minime remember are kept in a file encrypted with your passphrase.',
    memory:
      'No keyring was found, so secrets are kept in memory and forgotten when Minime is closed. They are never stored in plain text.',
  } satisfies Record<Snapshot['app']['secretStorage'], string>,
  support: {
    title: 'Support',
    save: 'Save a support file',
    hint: 'One text file with the versions, state and logs of all hosts. Minime removes passwords, keys and web addresses, and sends nothing. Names and IP addresses stay: read the file before you pass it on.',
  },
  /** Notifications that the desktop shows. */
  desktop: {
    title: 'Desktop notifications',
    label: 'Notify me when a host fails, and when its VMs run again',
    hint: 'Shown while Minime is open, even in the background. For alerts when it is closed, set up Notifications.',
    test: 'Show a test notification',
    testTitle: 'Minime can reach you',
    testBody: 'Nothing has happened: this is a test.',
    accepted:
      'Your desktop accepted it. If you saw nothing, check its notification settings and Do Not Disturb.',
    allow: 'Allow notifications…',
    denied: 'The browser blocks notifications from this page. Allow them in its settings for this site.',
    unsupported: 'This browser does not support notifications.',
  },
};
