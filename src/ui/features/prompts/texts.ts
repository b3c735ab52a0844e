import type { Prompt } from '../../../contract/console-api/inventory.ts';
import { count } from '../../../util/words.ts';

const hostKey = {
  title: (host: string) => `Is this the key of ${host}?`,
  meaning:
    'Minime is connecting to this host for the first time. Compare the fingerprint with the one that the host itself shows; if they differ, someone may be intercepting the connection.',
  type: 'Key type',
  fingerprint: 'Fingerprint',
  copy: 'Copy',
  command: 'Run on the host',
  accept: 'Accept and connect',
  refuse: 'Refuse',
};

type Secret = Extract<Prompt, { kind: 'secret' }>;

const titles: Record<Secret['purpose'], (prompt: Secret) => string> = {
  password: ({ host }) => `Password for ${host}`,
  passphrase: ({ keyFile }) => `Passphrase of ${keyFile ?? 'your private key'}`,
  'keyboard-interactive': ({ host }) => `Question from ${host}`,
  sudo: ({ host }) => `sudo password on ${host}`,
};

const purposes: Record<Secret['purpose'], (prompt: Secret) => string> = {
  password: ({ user, host }) =>
    user === undefined ? `To log in on ${host}.` : `To log in as ${user} on ${host}.`,
  passphrase: ({ host }) => `To use this key on ${host}. It stays on this machine.`,
  'keyboard-interactive': () => 'The host asks for this before you can log in.',
  sudo: ({ user }) => `${user ?? 'This user'} is not root; sudo asks for a password for root access.`,
};

const secret = {
  titles,
  purposes,
  answer: 'Answer',
  remember: 'Remember',
  untilClosed: 'Until Minime is closed: this machine has no keyring.',
  encrypted: 'Encrypted on this machine.',
  continue: 'Continue',
  cancel: 'Cancel',
};

export const texts = {
  hostKey,
  secret,
  waiting: (questions: number) => `${count(questions, 'more question')} after this one.`,
};
