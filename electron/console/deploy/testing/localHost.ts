import { spawnSync } from 'node:child_process';
import { ScriptedHost } from './scriptedHost.ts';

/** Runs commands on this machine. In scripts, the programs in `missing` are not found. */
export function localHost(label: string, missing: readonly string[] = []): ScriptedHost {
  const host = new ScriptedHost(label);
  const hide = missing.map((name) => `${name}() { /nonexistent/${name}; }\n`).join('');
  host.answer = ([program = '', ...args]) => {
    if (program === 'sh') args[1] = `${hide}${args[1] ?? ''}`;
    const { status, stdout, stderr } = spawnSync(program, args, { encoding: 'utf8' });
    return { code: status ?? 127, stdout, stderr };
  };
  return host;
}
