import { mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Runner, RunResult } from '../../../ports/runner.ts';
import { hasDefinitionFile } from './definitions/definitions.ts';
import { LibvirtHypervisor } from './libvirtHypervisor.ts';
import { parseDomblkerror, parseDomstate } from './listing.ts';

const ledger = 'b41d7c52-0f3e-c9a6-3d18-7e5f60a2c914';
const web = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';
const broken = 'bbbbbbbb-bbbb-4bbb-8bbb-bbbbbbbbbbbb';

interface Scripted {
  name: string;
  /** Undefined if libvirt fails to return it. */
  xml: string | undefined;
  /** Lines of domstats. Undefined if libvirt has none. */
  stats?: string[];
  /** Output of single commands. */
  domstate?: string;
  domblkerror?: string;
}

const domain = (uuid: string, name: string): string =>
  `<domain type='kvm'>\n  <name>${name}</name>\n  <uuid>${uuid}</uuid>\n</domain>`;

/** Answers like virsh for these VMs, also for several commands in one argument. */
function virsh(vms: Record<string, Scripted>): Runner {
  const one = (command: string): RunResult => {
    const ok = (stdout: string): RunResult => ({ code: 0, stdout, stderr: '' });
    const [verb = '', ...args] = command.trim().split(' ');
    const vm = vms[args[0] ?? ''];
    if (verb === 'echo') return ok(`${args[0]}\n`);
    if (verb === 'list') {
      if (args.includes('--transient') || args.includes('--autostart')) return ok('\n');
      return ok(
        `${Object.entries(vms)
          .map(([uuid, { name }]) => `${uuid} ${name}\n`)
          .join('')}\n`,
      );
    }
    if (verb === 'domstats') {
      const told = Object.values(vms).filter(({ stats }) => stats !== undefined);
      return ok(
        told.map(({ name, stats }) => [`Domain: '${name}'`, ...(stats ?? [])].join('\n  ')).join('\n\n'),
      );
    }
    if (verb === 'dumpxml' && vm?.xml !== undefined) return ok(`${vm.xml}\n\n`);
    if (verb === 'domstate' && vm?.domstate !== undefined) return ok(`${vm.domstate}\n\n`);
    if (verb === 'domblkerror' && vm?.domblkerror !== undefined) return ok(`${vm.domblkerror}\n\n`);
    return { code: 1, stdout: '', stderr: 'error: internal error: it is broken\n' };
  };
  const run: Runner['run'] = async (argv) => {
    const rest = argv.slice(argv.indexOf('qemu:///system') + 1);
    const results = rest.join(' ').split(';').map(one);
    return {
      code: results.at(-1)?.code ?? 0,
      stdout: results.map(({ stdout }) => stdout).join(''),
      stderr: results.map(({ stderr }) => stderr).join(''),
    };
  };
  return { run, must: async (argv) => (await run(argv)).stdout, follow: () => undefined as never };
}

const vmsOf = (vms: Record<string, Scripted>) => new LibvirtHypervisor(virsh(vms), '/run/none').vms();
const running = ['state.state=1', 'state.reason=1'];

describe('the list of VMs', () => {
  it('can be narrowed to one VM, or to the states of all', async () => {
    const vms = {
      [web]: { name: 'web', xml: domain(web, 'web'), stats: running },
      [broken]: { name: 'db', xml: undefined, stats: running },
    };
    const hypervisor = new LibvirtHypervisor(virsh(vms), '/run/none');
    for (const wanted of [web, 'web']) expect(await hypervisor.vms(wanted)).toMatchObject([{ uuid: web }]);
    expect(await hypervisor.states()).toMatchObject([{ uuid: broken, state: 'running' }, { name: 'web' }]);
  });

  it('includes a VM whose uuid matches no version of RFC 9562', async () => {
    const xml = await readFile(new URL('fixtures/any-uuid.xml', import.meta.url), 'utf8');
    const [vm] = await vmsOf({ [ledger]: { name: 'ledger', xml: xml.trim(), stats: running } });
    expect(vm).toMatchObject({ uuid: ledger, name: 'ledger', state: 'running', spec: { memory: 2 ** 31 } });
    expect(vm?.unreadable).toBeUndefined();
  });

  it('includes a VM with any uuid that libvirt assigns', async () => {
    const digits = Array.from({ length: 16 }, (_digit, value) => value.toString(16));
    const hex = (length: number) =>
      fc.array(fc.constantFrom(...digits), { minLength: length, maxLength: length });
    const uuids = fc
      .tuple(hex(8), hex(4), hex(4), hex(4), hex(12))
      .map((parts) => parts.map((part) => part.join('')).join('-'));
    await fc.assert(
      fc.property(uuids, async (uuid) => {
        const [vm] = await vmsOf({ [uuid]: { name: 'vm', xml: domain(uuid, 'vm'), stats: running } });
        expect(vm).toMatchObject({ uuid, state: 'running' });
        expect(vm?.unreadable).toBeUndefined();
      }),
    );
  });

  it.each([
    [
      'with truncated XML',
      `<domain type='kvm'>\n  <name>odd</name>\n  <uuid>${broken}</uuid>\n  <os>\n</domain>`,
    ],
    ['without XML from libvirt', undefined],
  ])('lists a VM %s as unreadable, and the others as usual', async (_what, xml) => {
    const vms = await vmsOf({
      [broken]: { name: 'odd', xml, stats: running },
      [web]: { name: 'web', xml: domain(web, 'web'), stats: running },
    });
    expect(vms.map(({ name, state }) => `${name} ${state}`)).toEqual(['odd running', 'web running']);
    expect(vms[0]?.unreadable).toBeTruthy();
    expect(vms[1]?.unreadable).toBeUndefined();
  });

  it('asks for the state of VMs missing from the statistics, and understands unusual states', async () => {
    const vms = await vmsOf({
      [broken]: { name: 'left out', xml: domain(broken, 'left out'), domstate: 'paused (user)' },
      [web]: {
        name: 'web',
        xml: domain(web, 'web'),
        stats: ['state.state=99', 'nonsense'],
        domstate: 'shut off (saved)',
      },
    });
    expect(vms.map(({ name, state }) => `${name} ${state}`)).toEqual(['left out paused', 'web shut-off']);
    expect(vms[0]?.pause).toEqual({ reason: 'admin', disks: [] });
  });

  it('reports which disk of a paused VM is full', async () => {
    const paused = ['state.state=3', 'state.reason=5'];
    const vms = await vmsOf({
      [broken]: { name: 'failing', xml: domain(broken, 'failing'), stats: paused },
      [web]: { name: 'full', xml: domain(web, 'full'), stats: paused, domblkerror: 'vda: no space' },
    });
    expect(vms.map(({ pause }) => pause)).toEqual([
      { reason: 'io-error', disks: [] },
      { reason: 'no-space', disks: ['vda'] },
    ]);
  });
});

it('a VM that libvirt does not list is found, although others are being removed', async ({
  onTestFinished,
}) => {
  const folder = await mkdtemp(join(tmpdir(), 'minime-definitions-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  // A link to nothing is like a file that disappears between the listing and the read.
  await symlink('nothing', join(folder, 'a.xml'));
  await writeFile(join(folder, 'b.xml'), domain(web, 'b'));
  expect(await hasDefinitionFile(web, folder)).toBe(true);
  expect(await hasDefinitionFile(ledger, folder)).toBe(false);
});

describe('while events report which VMs change', () => {
  it('a definition that changes while it is read is read again', async () => {
    const vms = { [web]: { name: 'web', xml: domain(web, 'web'), stats: running } };
    const answering = virsh(vms);
    let event: (line: string) => void = () => undefined;
    const runner: Runner = {
      ...answering,
      run: async (argv, options) => {
        const result = await answering.run(argv, options);
        if (argv.at(-1)?.startsWith('dumpxml') === true && !vms[web].xml.includes('snapshot')) {
          // The answer is on its way when a backup begins a snapshot.
          vms[web].xml = vms[web].xml.replace('</domain>', '<disk>snapshot</disk></domain>');
          event("2026-11-22 17:00:42.363+0000: event 'lifecycle' for domain 'web': Defined Updated");
        }
        return result;
      },
      follow: (_argv, onLine) => {
        event = onLine;
        return { ended: new Promise(() => undefined), stop: () => undefined };
      },
    };
    const hypervisor = new LibvirtHypervisor(runner, '/run/none');
    const watch = hypervisor.watch(() => undefined);
    await hypervisor.vms();
    expect((await hypervisor.content(web)).xml).toContain('snapshot');
    watch.stop();
  });

  it('libvirt is asked for their states only after an event, and after each change by this program', async () => {
    const vm: Scripted = { name: 'web', xml: domain(web, 'web'), stats: running };
    const answering = virsh({ [web]: vm });
    let [lists, event] = [0, (_line: string): void => undefined];
    const runner: Runner = {
      ...answering,
      run: (argv, options) => {
        if (argv.at(-1)?.startsWith('list') === true) lists++;
        if (argv.includes('suspend')) return Promise.resolve({ code: 0, stdout: '', stderr: '' });
        return answering.run(argv, options);
      },
      follow: (_argv, onLine) => {
        event = onLine;
        return { ended: new Promise(() => undefined), stop: () => undefined };
      },
    };
    const hypervisor = new LibvirtHypervisor(runner, '/run/none');
    const states = async () => (await hypervisor.vms()).map(({ state }) => state);
    await states();
    await states();
    expect(lists).toBe(2);
    const watch = hypervisor.watch(() => undefined);
    await states();
    await states();
    expect(lists).toBe(3);
    vm.stats = ['state.state=5', 'state.reason=1'];
    event("2026-11-22 17:00:42.363+0000: event 'lifecycle' for domain 'web': Stopped Shutdown");
    expect(await states()).toEqual(['shut-off']);
    vm.stats = ['state.state=3', 'state.reason=1'];
    await hypervisor.pause(web);
    expect(await states()).toEqual(['paused']);
    watch.stop();
    await states();
    await states();
    expect(lists).toBe(7);
  });
});

describe('virsh errors for one VM', () => {
  it.each([
    ['running (booted)', { state: 'running', inHandover: false }],
    ['paused (I/O error)', { state: 'paused', pause: 'io-error', inHandover: false }],
    ['paused (migrating)', { state: 'paused', pause: 'busy', inHandover: true }],
    ['in shutdown (user)', { state: 'shutting-down', inHandover: false }],
    ['', { state: 'unknown', inHandover: false }],
  ])('%j', (text, expected) => {
    expect(parseDomstate(`${text}\n\n`)).toEqual(expected);
  });

  it('about its disks', () => {
    expect(parseDomblkerror('No errors found\n')).toEqual([]);
    expect(parseDomblkerror('\nvda: no space\nsda: unspecified error\n')).toEqual([
      { disk: 'vda', full: true },
      { disk: 'sda', full: false },
    ]);
  });
});

it('gets the version of a QEMU that was mended after libvirt had started with a broken one', async () => {
  let [isMended, isKnown] = [false, false];
  const run: Runner['run'] = async (argv) => {
    if (argv.includes('capabilities')) isKnown = isMended;
    else if (!isKnown)
      return {
        code: 1,
        stdout: '',
        stderr: 'error: invalid argument: could not find capabilities for arch=x86_64\n',
      };
    return {
      code: 0,
      stdout: 'Using library: libvirt 11.3.0\nRunning hypervisor: QEMU 10.0.13\n',
      stderr: '',
    };
  };
  const hypervisor = new LibvirtHypervisor({ ...virsh({}), run }, '/run/none');
  await expect(hypervisor.version()).rejects.toThrow('could not find capabilities');
  isMended = true;
  expect(await hypervisor.version()).toBe('libvirt 11.3.0, QEMU 10.0.13');
});
