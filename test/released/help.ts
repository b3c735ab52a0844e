import { type Program, runNode } from './program.ts';

/** What a help text offers. */
interface Offered {
  /** Such as `vmcl backup list`. */
  command: string;
  /** Numbers of arguments. */
  required: number;
  possible: number;
  /** Each flag with the brackets of its value, if it takes one. */
  flags: Record<string, string>;
  choices: Record<string, true>;
}

export function offeredBy(help: string): Offered {
  const usage = /^Usage: (.*(?:\n +\S.*)*)/m.exec(help)?.[1]?.split(/\s+/) ?? [];
  const flags = [...help.matchAll(/^ {2}((?:-\w, )?--[\w-]+)(?: ([<[]\S+))?/gm)].flatMap(
    ([, spelled = '', value = '']) => spelled.split(', ').map((flag) => [flag, value.replace(/[\w-]/g, '')]),
  );
  const choices = [...help.replace(/\s+/g, ' ').matchAll(/\(choices: ((?:"[^"]+",? ?)+)/g)].flatMap(
    ([, list = '']) => list.match(/"[^"]+"/g) ?? [],
  );
  return {
    command: usage.filter((word) => /^\w/.test(word)).join(' '),
    required: usage.filter((word) => word.startsWith('<')).length,
    possible: usage.filter((word) => /^[<[](?!options|command)/.test(word)).length,
    flags: Object.fromEntries(flags),
    choices: Object.fromEntries(choices.map((choice) => [choice, true])),
  };
}

/** The present help text of a command of `vmcl`, or of the console: `minime`, which 0.1.0 started with `npm start`. */
export async function helpOf(program: Program, command: string): Promise<string> {
  const [name, ...words] = command.split(' ');
  if (name === 'vmcl') return (await program.run(...words, '--help')).stdout;
  return (await runNode(['--import', 'tsx', 'scripts/start/minime.ts', '--help'])).stdout;
}
