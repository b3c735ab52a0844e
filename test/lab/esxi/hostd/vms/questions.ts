import { switches } from '../host.ts';

const wordings = {
  'msg.uuid.altered': {
    text: (): string =>
      'This virtual machine might have been moved or copied. In order to configure certain management and networking ' +
      'features, VMware ESX needs to know if this virtual machine was moved or copied. If you don\'t know, answer "I Copied It".',
    choices: {
      'button.uuid.cancel': 'Cancel',
      'button.uuid.movedTheVM': 'I Moved It',
      'button.uuid.copiedTheVM': 'I Copied It',
    },
    usual: 'button.uuid.copiedTheVM',
  },
  'msg.hbacommon.locklost': {
    text: (path: string): string =>
      `The lock protecting '${path}' has been lost. Click OK to terminate this session.`,
    choices: { 'button.ok': 'OK' },
    usual: 'button.ok',
  },
  'msg.hbacommon.outofspace': {
    text: (path: string): string =>
      `There is no more space for a virtual disk of '${path}'. Free some, and click Retry.`,
    choices: { 'button.retry': 'Retry', 'button.abort': 'Cancel' },
    usual: 'button.retry',
  },
};

export interface Question {
  id: string;
  kind: keyof typeof wordings;
  text: string;
  choices: { key: string; label: string; summary: string }[];
  defaultIndex: number;
}

let nextNumber = 12;

export function questionOf(kind: Question['kind'], path: string): Question {
  const { text, choices, usual } = wordings[kind];
  const { usualChoices } = switches;
  const entries = usualChoices ? Object.entries(choices) : Object.entries(choices).reverse();
  return {
    id: `${usualChoices ? '' : '_vmx'}${nextNumber++}`,
    kind,
    text: text(path),
    choices: entries.map(([label, summary], index) => ({
      key: String(usualChoices ? index : 1 + 3 * index),
      label,
      summary,
    })),
    defaultIndex: entries.findIndex(([label]) => label === usual),
  };
}
