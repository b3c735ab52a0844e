import { normal, type Value } from '../values.ts';

const generalFaults = [
  'InvalidArgument',
  'ManagedObjectNotFound',
  'RequestCanceled',
  'SystemError',
  'NotEnoughLicenses',
];
const names: Record<string, string> = {
  HostListSummary: 'vim.host.Summary',
  HostHardwareSummary: 'vim.host.Summary.HardwareSummary',
  HostListSummaryQuickStats: 'vim.host.Summary.QuickStats',
  AutoStartPowerInfo: 'vim.host.AutoStartManager.AutoPowerInfo',
  LocalizableMessage: 'vmodl.LocalizableMessage',
  ManagedObjectReference: 'ManagedObjectReference',
};

const nameOf = (type: string): string =>
  names[type] ?? `vim.${type.replace(/^VirtualMachine(?=.)/, 'vm.').replace(/^Host/, 'host.')}`;

/** A value as `vim-cmd` prints it. */
export function dump(given: Value | undefined, indent = ''): string {
  if (given === undefined) return '<unset>';
  const value = normal(given);
  const inner = `${indent}   `;
  const block = (lines: string[]): string => `\n${lines.map((line) => inner + line).join(', \n')}\n${indent}`;
  const fields = (all: object): string[] =>
    Object.entries(all).map(([name, field]) => `${name} = ${dump(field as Value | undefined, inner)}`);
  switch (value.kind) {
    case 'simple':
      return /^xsd:(int|long|short|boolean)$/.test(value.type) ? value.text : `"${value.text}"`;
    case 'ref':
      return `'vim.${value.type}:${value.id}'`;
    case 'data':
      return `(${nameOf(value.type)}) {${block(fields(value.fields))}}`;
    case 'list':
      return `(${nameOf(value.type)}) [${value.items.length === 0 ? '' : block(value.items.map((item) => dump(item, inner)))}]`;
    case 'fault': {
      const lines = fields({ faultMessage: undefined, ...value.fields, msg: value.message });
      const name = `${generalFaults.includes(value.type) ? 'vmodl' : 'vim'}.fault.${value.type}`;
      return `(${name}) {${block(['faultCause = (vmodl.MethodFault) null', ...lines])}}`;
    }
  }
}
