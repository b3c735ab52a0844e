import type { Command } from 'commander';
import { z } from 'zod';
import { expectedOf, type Rehearsal } from '../../../contract/cluster/drill.ts';
import { MinimeError } from '../../../contract/errors.ts';
import { printableLine } from '../../../contract/printable.ts';
import { type Board, boardSchema } from '../../../contract/vmware/board.ts';
import { knownHost, vmwareSettings } from '../../cluster/vmware-access/settings.ts';
import { beginEsxiDrill, protect, rehearseEsxi, testBoard } from '../../vmware/failover/admin.ts';
import { adminHere } from './admin.ts';
import { answer, type HostContext, type JsonFlag, jsonOption, toNumber } from './backup/context.ts';
import type { Terminal } from './context.ts';
import { exitCodes } from './exitCodes.ts';

interface BoardFlags {
  agent: string;
  user?: string;
  port?: number;
  option?: string[];
  remove?: boolean;
}

/** The management boards of ESXi hosts, and fire drills. */
export function addDrillCommands(vmware: Command, context: HostContext): void {
  const { host, terminal } = context;
  vmware
    .command('board <name> [address]')
    .description(
      'enter the management board of a host, with its password on standard input; without an address, test it',
    )
    .option('--agent <agent>', 'its fence agent', 'fence_ipmilan')
    .option('--user <user>', 'an account that may switch the power')
    .option('--port <port>', "default: the agent's", toNumber)
    .option('--option <name=value...>', 'further parameters of the agent, such as lanplus=1')
    .option('--remove', 'forget the board')
    .action(async (name: string, address: string | undefined, flags: BoardFlags) => {
      const settings = await vmwareSettings.read(host.engine);
      knownHost(settings, name);
      if (address === undefined && flags.remove !== true)
        return answer(
          context,
          {},
          undefined,
          `Its board says that ${name} is ${await testBoard(host, { name })}.`,
        );
      const board = flags.remove === true ? null : boardFrom(address, flags, await firstLine(terminal.input));
      const hosts = settings.hosts.flatMap((known) => (known.protected === true ? known.name : []));
      await protect(host, { hosts, boards: { [name]: board }, by: await adminHere(host) });
      answer(
        context,
        {},
        undefined,
        `The board of ${name} ${board === null ? 'is removed' : 'answers, and is saved'}.`,
      );
    });
  vmware
    .command('rehearse <name>')
    .description(
      'show what would happen if this host failed now; exits with 6 if a VM would stay down, or on a problem',
    )
    .option(...jsonOption)
    .action(async (name: string, flags: JsonFlag) => {
      const rehearsal = await rehearseEsxi(host, name);
      const isGood =
        rehearsal.findings.length === 0 && rehearsal.vms.every(({ outcome }) => outcome === 'starts');
      answer(
        context,
        flags,
        rehearsal,
        rehearsalLines(rehearsal),
        isGood ? exitCodes.done : exitCodes.partly,
      );
    });
  vmware
    .command('drill <name>')
    .description('cut the power of a host through its board, so that its VMs fail over')
    .requiredOption('--yes', 'its VMs crash, and it stays off until you switch it on')
    .action(async (target: string) => {
      const drill = {
        target,
        by: await adminHere(host),
        expected: expectedOf(await rehearseEsxi(host, target)),
      };
      const { problem } = await beginEsxiDrill(host, drill, new AbortController().signal);
      if (problem !== undefined)
        throw new MinimeError({
          kind: 'tool-failed',
          message: problem.title,
          cause: problem.cause,
          remedy: problem.remedy,
        });
      answer(context, {}, undefined, `${target} is off. Follow its VMs with: vmcl vmware status`);
    });
}

/** Stops reading once it is longer than any password that a board takes. */
async function firstLine(input: Terminal['input']): Promise<string> {
  let bytes = Buffer.alloc(0);
  for await (const chunk of input as AsyncIterable<Buffer | string>) {
    bytes = Buffer.concat([bytes, Buffer.from(chunk)]);
    if (bytes.includes('\n') || bytes.length > 1024) break;
  }
  return bytes.toString().replace(/^\uFEFF|\r?\n.*$/gs, '');
}

function boardFrom(
  address: string | undefined,
  { agent, user, port, option }: BoardFlags,
  password: string,
): Board {
  const options =
    option && Object.fromEntries(option.map((each) => /^(.*?)=(.*)$/s.exec(each)?.slice(1) ?? [each, '1']));
  const { data, error } = boardSchema.safeParse({ agent, address, port, user, password, options });
  if (error === undefined) return data;
  throw new MinimeError({
    kind: 'invalid-input',
    message: 'That board is not valid.',
    cause: z.prettifyError(error),
    remedy: 'Give its address and --user, and its password on standard input.',
  });
}

const rehearsalLines = ({ target, vms, findings }: Rehearsal): string[] =>
  [
    ...(vms.length === 0 ? [`No VM runs on ${target}.`] : []),
    ...vms.map(({ name, outcome, host, reasons }) =>
      [outcome === 'starts' ? `${name} starts on ${host}.` : `${name} stays down.`, ...reasons].join(' '),
    ),
    ...findings.map(({ severity, title, remedy = '' }) => `${severity}: ${title} ${remedy}`.trim()),
  ].map(printableLine);
