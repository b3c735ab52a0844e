import type { Account } from '../../record.ts';
import { builtInRoles, isGoodPassword } from '../accounts.ts';
import { product, record, save, switches, until } from '../host.ts';
import { isAccessible, pathOf, spaceOf } from '../storage/datastores.ts';
import { vms } from '../vms/inventory.ts';
import type { Vm } from '../vms/vm.ts';
import { type Call, Failure, parseOptions, table, unknown } from './command.ts';
import { setMaintenance } from './vimCmd.ts';

type Options = Map<string, string>;
/** Text, or a table with its headings. */
type Result = string | string[][] | void;

const typeNames = { vmfs: 'VMFS-6', nfs: 'NFS', nfs41: 'NFS41', vsan: 'vsan' };
const worldOf = ({ id }: Vm): string => String(2_100_000 + Number(id));
const running = (): Vm[] => [...vms.values()].filter(({ isOn }) => isOn);

function required(options: Options, name: string): string {
  const value = options.get(name);
  if (value === undefined) throw unknown(`Error: Missing required parameter --${name}`);
  return value;
}

function accountOf(options: Options): Account {
  const account = record.accounts[required(options, 'id')];
  if (account === undefined)
    throw new Failure(`The user or group named '${options.get('id')}' does not exist.`);
  return account;
}

function passwordOf(options: Options): string {
  const password = required(options, 'password');
  if (password !== required(options, 'password-confirmation')) throw new Failure('Passwords do not match.');
  if (isGoodPassword(password)) return password;
  throw new Failure(
    'A general system error occurred: Weak password: not enough different characters or classes.',
  );
}

const accountOptions = {
  id: 'i:',
  password: 'p:',
  'password-confirmation': 'c:',
  description: 'd:',
  'shell-access': 's:',
};

function checkShellAccess(options: Options): void {
  if (options.has('shell-access') && switches.version !== '8.0')
    throw unknown('Error: Invalid option --shell-access');
}

export function datastoreRows(): {
  path: string;
  name: string;
  id: string;
  type: string;
  capacity: number;
  free: number;
}[] {
  return record.datastores.filter(isAccessible).map((one) => ({
    path: pathOf(one),
    name: one.name,
    id: one.id,
    type: typeNames[one.type],
    ...spaceOf(one),
  }));
}

const commands: Record<
  string,
  [known: Record<string, string>, run: (options: Options) => Result | Promise<Result>]
> = {
  'system version get': [
    {},
    () => {
      const { version, build, update } = product();
      return `   Product: VMware ESXi\n   Version: ${version}\n   Build: Releasebuild-${build}\n   Update: ${update}\n   Patch: 0\n`;
    },
  ],
  'system hostname get': [
    {},
    () => `   Domain Name: \n   Fully Qualified Domain Name: ${record.name}\n   Host Name: ${record.name}\n`,
  ],
  'system account list': [
    {},
    () => [
      ['User ID', 'Description'],
      ...Object.entries(record.accounts).map(([id, { description }]) => [id, description]),
    ],
  ],
  'system account add': [
    accountOptions,
    (options) => {
      const id = required(options, 'id');
      checkShellAccess(options);
      if (!/^[a-z_][\w.-]{0,31}$/i.test(id)) throw new Failure('User name or password has an invalid format');
      if (id in record.accounts)
        throw new Failure(`The specified key, name, or identifier '${id}' already exists.`);
      record.accounts[id] = {
        password: passwordOf(options),
        description: options.get('description') ?? 'ESXi User',
      };
    },
  ],
  'system account set': [
    accountOptions,
    (options) => {
      const account = accountOf(options);
      checkShellAccess(options);
      if (options.has('password')) account.password = passwordOf(options);
      account.description = options.get('description') ?? account.description;
    },
  ],
  'system account remove': [
    { id: 'i:' },
    (options) => {
      accountOf(options);
      delete record.accounts[required(options, 'id')];
    },
  ],
  'system permission set': [
    { id: 'i:', role: 'r:' },
    (options) => {
      if (!builtInRoles.includes(required(options, 'role')))
        throw unknown('Error: Invalid data constraint for parameter role');
      accountOf(options).role = required(options, 'role');
    },
  ],
  'system permission unset': [{ id: 'i:' }, (options) => void delete accountOf(options).role],
  'system maintenanceMode get': [{}, () => (record.maintenance ? 'Enabled\n' : 'Disabled\n')],
  'system maintenanceMode set': [
    { enable: 'e:' },
    (options) => setMaintenance(required(options, 'enable') === 'true'),
  ],
  'storage core adapter rescan': [{ all: 'a' }, () => undefined],
  'storage filesystem list': [
    {},
    () => [
      ['Mount Point', 'Volume Name', 'UUID', 'Mounted', 'Type', 'Size', 'Free'],
      ...datastoreRows().map(({ path, name, id, type, capacity, free }) => [
        path,
        name,
        id,
        'true',
        type,
        `${capacity}`,
        `${free}`,
      ]),
    ],
  ],
  'vm process list': [
    {},
    () =>
      running()
        .map((vm) => {
          const ids = [
            `World ID: ${worldOf(vm)}`,
            'Process ID: 0',
            `VMX Cartel ID: ${worldOf(vm)}`,
            `UUID: ${vm.vmx.get('uuid.bios')}`,
          ];
          return `${[vm.name, ...ids, `Display Name: ${vm.name}`, `Config File: ${vm.path}`].join('\n   ')}\n`;
        })
        .join('\n'),
  ],
  'vm process kill': [
    { type: 't:', 'world-id': 'w:' },
    (options) => {
      if (!/^(soft|hard|force)$/.test(required(options, 'type')))
        throw unknown('Error: Invalid data constraint for parameter type');
      const vm = running().find((one) => worldOf(one) === required(options, 'world-id'));
      if (vm === undefined) throw new Failure('Unable to find a virtual machine with the world ID');
      vm.stop('hard');
    },
  ],
};

export async function esxcli(args: string[], call: Call): Promise<void> {
  await until(() => !switches.hostdHangs);
  const asCsv = args[0] === '--formatter=csv';
  const words = args.slice(asCsv ? 1 : 0);
  const count = words.findIndex((word) => word.startsWith('-'));
  const name = words.splice(0, count === -1 ? words.length : count).join(' ');
  const command = Object.hasOwn(commands, name) ? commands[name] : undefined;
  if (command === undefined) throw unknown(`Error: Unknown command or namespace ${name}`);
  const { options, rest } = parseOptions(words, command[0]);
  if (rest.length > 0) throw unknown(`Error: Unknown command or namespace ${name} ${rest.join(' ')}`);
  const result = (await command[1](options)) ?? '';
  save();
  if (typeof result === 'string') {
    if (asCsv && result !== '') throw unknown(`Error: CSV is not simulated for ${name}`);
    call.print(result);
  } else {
    const csv = result.map(
      (row, index) => `${row.map((cell) => (index === 0 ? cell.replaceAll(' ', '') : cell)).join(',')},\n`,
    );
    call.print(asCsv ? csv.join('') : table(result, 2, true));
  }
}
