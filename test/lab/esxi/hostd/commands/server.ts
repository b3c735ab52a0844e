import { randomBytes } from 'node:crypto';
import { createServer, type Server, type Socket } from 'node:net';
import { checkPassword } from '../accounts.ts';
import { at, note, product, saveToBootBank, switches } from '../host.ts';
import { vms } from '../vms/inventory.ts';
import { type Call, Failure, table, unknown } from './command.ts';
import { datastoreRows, esxcli } from './esxcli.ts';
import { vimCmd } from './vimCmd.ts';
import { vmkfstools } from './vmkfstools.ts';

const programs: Record<string, (args: string[], call: Call) => Promise<void> | void> = {
  'vim-cmd': vimCmd,
  esxcli,
  vmkfstools,
  vmware: (args, call) => {
    const { version, build, update } = product();
    const lines = {
      v: `VMware ESXi ${version} build-${build}\n`,
      l: `VMware ESXi ${version.slice(0, 3)} Update ${update}\n`,
    };
    if (!/^-(v|l|vl|lv)$/.test(args.join(' '))) throw unknown(`vmware: invalid option ${args.join(' ')}`);
    for (const [letter, line] of Object.entries(lines))
      if (args[0]?.includes(letter) === true) call.print(line);
  },
  df: (args, call) => {
    if (args.length > 0) throw unknown('df: options are not simulated');
    const rows = datastoreRows().map(({ type, name, capacity, free }) => {
      const share = `${Math.round((100 * (capacity - free)) / capacity)}%`;
      return [type, `${capacity}`, `${capacity - free}`, `${free}`, share, `/vmfs/volumes/${name}`];
    });
    call.print(table([['Filesystem', 'Bytes', 'Used', 'Available', 'Use%', 'Mounted on'], ...rows], 1));
  },
  'auto-backup.sh': (_, call) => {
    if (switches.failsToSave) throw new Failure('Bootbank cannot be found at path /bootbank');
    saveToBootBank();
    call.print('Saving current state in /bootbank\n');
  },
  // It only signals process 1, so it returns before the host goes down.
  poweroff: (args) => {
    if (args.length > 0) throw unknown('poweroff: options are not simulated');
    setTimeout(() => {
      for (const vm of vms.values()) if (vm.isOn) vm.stop('hard');
      if (!switches.failsToSave) saveToBootBank();
      process.exit();
    }, 2000);
  },
  'check-password': ([password = '']) => {
    if (!checkPassword('root', password)) throw new Failure('');
  },
};

/** See `relay.c`. */
async function run(socket: Socket, [folder = '', name = '', ...args]: string[]): Promise<void> {
  const killed = new AbortController();
  socket.on('close', () => killed.abort());
  const head = (stream: number, value: number): Buffer => Buffer.from(Uint32Array.of(stream, value).buffer);
  const write = (stream: number, text: string): void => {
    const bytes = switches.garbage === 'commands' ? randomBytes(text.length) : Buffer.from(text);
    for (let from = 0; from < bytes.length && socket.writable; from += 65_536) {
      const piece = bytes.subarray(from, from + 65_536);
      socket.write(Buffer.concat([head(stream, piece.length), piece]));
    }
  };
  if (name !== 'check-password') note('commands', [name, ...args]);
  let code = 0;
  try {
    const program = programs[name];
    if (program === undefined) throw unknown(`${name}: not found`);
    await program(args, { folder, signal: killed.signal, print: (text) => write(1, text) });
  } catch (error) {
    write(2, `${(error as Error).message}\n`);
    code = error instanceof Failure ? error.code : 1;
  }
  socket.end(head(0, code));
}

export const serveCommands = (): Server =>
  createServer((socket) => {
    let request = '';
    socket.on('error', () => socket.destroy()).setEncoding('utf8');
    socket.on('data', (text: string) => {
      request += text;
      const [count, ...words] = request.split('\0').slice(0, -1);
      if (words.length === Number(count) + 1) void run(socket, words);
    });
  }).listen(at('/var/run/hostd'));
