/**
 * Programs that only run another one. `valued`: their options whose value is the next argument. `operands`: how many
 * other arguments come before the command.
 */
const wrappers = new Map<string, { valued?: readonly string[]; operands?: number }>([
  ['env', { valued: ['-u', '-C'] }],
  ['ionice', { valued: ['-c', '-n'] }],
  ['nice', { valued: ['-n'] }],
  ['prlimit', {}],
  ['setpriv', { valued: ['--reuid', '--regid', '--groups'] }],
  ['setsid', {}],
  ['stdbuf', { valued: ['-i', '-o', '-e'] }],
  ['timeout', { valued: ['-s', '-k'], operands: 1 }],
  ['unshare', {}],
  ['xargs', { valued: ['-a', '-d', '-I', '-n', '-P', '-s'] }],
]);
const shownWords = 3;
const shownScript = 60;

/** How errors name a command: by the program that does the work and its first arguments, not by what starts it. */
export function shownCommand(argv: readonly string[]): string {
  const [program = '', ...args] = argv;
  const name = program.replace(/^.*\//, '');
  if (['sh', 'bash'].includes(name) && args[0] === '-c') return shownShell(args[1] ?? '', args.slice(3));
  const inner = commandIn(name, args);
  return inner.length === 0 ? argv.slice(0, shownWords).join(' ') : shownCommand(inner);
}

/** Empty unless the program is a wrapper that has a command. */
function commandIn(program: string, args: readonly string[]): readonly string[] {
  const wrapper = wrappers.get(program);
  if (wrapper === undefined) return [];
  const { valued = [], operands = 0 } = wrapper;
  let at = 0;
  while (/^(-|\w+=)/.test(args[at] ?? '')) at += valued.includes(args[at] ?? '') ? 2 : 1;
  return args.slice(at + operands);
}

/** `args`: $1, $2, … */
function shownShell(script: string, args: readonly string[]): string {
  const passed = args.slice(script.match(/\bshift\b/g)?.length ?? 0);
  if (/(^|\bexec|[|;&])\s*"\$@"/.test(script) && passed.length > 0) return shownCommand(passed);
  const [, last] = /\bexec((?: [a-z-][\w./=-]*)+)/.exec(script) ?? [];
  if (last !== undefined) return shownCommand(last.trim().split(' '));
  const text = script.replace(/\s+/g, ' ').trim();
  return `The script "${text.length > shownScript ? `${text.slice(0, shownScript)}…` : text}"`;
}
