import type { Command } from 'commander';
import { showScreen } from '../../adapters/linux/libvirt/screen/showScreen.ts';
import type { Clock } from '../../ports/clock.ts';
import type { Runner } from '../../ports/runner.ts';
import type { Terminal } from './context.ts';
import { exitCodes } from './exitCodes.ts';

interface ScreenContext {
  runner: Runner;
  clock: Clock;
  terminal: Terminal;
  finish: (exitCode: number) => void;
}

/** `vmcl screen`: the console runs it to show the screen of a VM. */
export function addScreenCommand(program: Command, { runner, clock, terminal, finish }: ScreenContext): void {
  const command = program
    .command('screen <uuid>', { hidden: true })
    .description('pass on the screen of a VM; run by the console');
  command.action(async (uuid: string) => {
    await showScreen(uuid, { runner, clock }, terminal);
    finish(exitCodes.done);
  });
}
