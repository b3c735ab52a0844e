import { hostConfigSchema } from '../../../../../src/contract/host-api/manifest.ts';
import { hostPaths } from '../../../../../src/contract/hostPaths.ts';

/** One machine of a `ModelSite`. It is plain data, so that a site can be copied. */
export interface Machine {
  id: string;
  isOn: boolean;
  files: Map<string, { text: string; mode: string }>;
  enabled: Set<string>;
  active: Set<string>;
  /** The corosync.conf that its running Corosync has read. */
  loaded: string;
  /** True while its client of the witness runs with `ffsplit`, as release 0.4.1 has started it. */
  dropsVote?: boolean;
  /** True if its Corosync sees no other host, although the console reaches it. */
  isCutOff?: boolean;
  /** True if it has the record of copies and the quorum disks of the cluster. */
  knowsVms: boolean;
}

export const COROSYNC = 'corosync.service';
export const PACEMAKER = 'pacemaker.service';
export const PAUSE = `${hostPaths.state}/pause.json`;

export function bareMachine(id: string, machineId = `machine-${id}`): Machine {
  const machine: Machine = {
    ...{ id, isOn: true, loaded: '', knowsVms: false },
    ...{ files: new Map(), enabled: new Set(), active: new Set() },
  };
  put(machine, '/etc/os-release', 'ID=debian\nVERSION_ID="13"\n');
  put(machine, '/etc/machine-id', `${machineId}\n`);
  return machine;
}

export const put = ({ files }: Machine, path: string, text: string, mode = '0600'): void =>
  void files.set(path, { text, mode });

export const textOf = ({ files }: Machine, path: string): string => files.get(path)?.text ?? '';

/** The files at or below a path. */
export const pathsBelow = ({ files }: Machine, path: string): string[] =>
  [...files.keys()].filter((one) => one === path || one.startsWith(`${path}/`));

export function configOf(machine: Machine): ReturnType<typeof hostConfigSchema.parse> | undefined {
  const text = textOf(machine, hostPaths.hostConfig);
  return text === '' ? undefined : hostConfigSchema.parse(JSON.parse(text));
}

export const namesIn = (corosyncConf: string): string[] =>
  [...corosyncConf.matchAll(/^\s*name: (\S+)/gm)].map(([, name = '']) => name);
