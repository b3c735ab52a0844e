import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { changed, folder } from '../host.ts';
import { type Served, serveNbd } from './nbd.ts';
import type { DiskSlot, Vmx } from './vmx.ts';

const scsiModels: Record<string, string> = { pvscsi: 'pvscsi', lsisas1068: 'mptsas1068' };

function deviceOptions(vmx: Vmx, disks: readonly DiskSlot[]): string[] {
  const controllers = new Map<string, string>();
  const drives = disks.map(({ bus, controller, unit }, index) => {
    const drive = `drive=disk${index},bootindex=${index}`;
    if (bus === 'nvme') return `nvme,serial=${index},${drive}`;
    const scsi = scsiModels[vmx.get(`${controller}.virtualDev`) ?? ''] ?? 'lsi53c895a';
    controllers.set(controller, `${bus === 'scsi' ? scsi : 'ahci'},id=${controller}`);
    return bus === 'scsi'
      ? `scsi-hd,bus=${controller}.0,scsi-id=${unit},${drive}`
      : `ide-hd,bus=${controller}.${unit},${drive}`;
  });
  const agent = ['virtio-serial', 'virtserialport,chardev=agent,name=org.qemu.guest_agent.0'];
  return [...controllers.values(), ...drives, 'VGA', ...agent].flatMap((device) => ['-device', device]);
}

/** The QEMU of a running VM. Its guest agent stands in for VMware Tools. */
export class Guest {
  /** Resolves when QEMU has ended: true if the guest switched itself off. */
  readonly ended: Promise<boolean>;
  hasAgent = false;
  readonly #qemu: ChildProcess;
  readonly #answers = new Map<number, (answer: object) => void>();
  #agent: Socket | undefined;
  #nextId = 1;

  constructor(vmx: Vmx, disks: readonly (DiskSlot & Served)[]) {
    const run = mkdtempSync(`${folder}/run/`);
    const servers = [
      ...disks.map((disk, index) => serveNbd(`${run}/${index}`, disk)),
      createServer((socket) => this.#meetAgent(socket)).listen(`${run}/agent`),
    ];
    const argv = [
      ...['-machine', 'q35,accel=tcg', '-nodefaults', '-display', 'none', '-monitor', 'stdio'],
      ...['-m', String(vmx.number('memSize', 32)), '-smp', String(vmx.number('numvcpus', 1))],
      ...['-serial', 'file:serial.log', '-chardev', 'socket,id=agent,path=agent'],
      ...disks.flatMap((_, index) => [
        '-blockdev',
        `nbd,node-name=disk${index},server.type=unix,server.path=${index}`,
      ]),
      ...deviceOptions(vmx, disks),
    ];
    this.#qemu = spawn('qemu-system-x86_64', argv, { cwd: run, stdio: ['pipe', 'ignore', 'inherit'] });
    this.#qemu.stdin?.on('error', () => undefined);
    this.ended = once(this.#qemu, 'exit').then(([code]) => {
      for (const server of servers) server.close();
      for (const answer of this.#answers.values()) answer({ error: 'domain is not running' });
      return code === 0;
    });
  }

  #meetAgent(socket: Socket): void {
    this.#agent = socket;
    const lines = createInterface({ input: socket }).on('error', () => undefined);
    lines.on('line', (line) => {
      const answer = JSON.parse(line) as { id: number };
      this.#answers.get(answer.id)?.(answer);
      this.#answers.delete(answer.id);
    });
    // QEMU keeps this until the agent has opened its port.
    void this.ask({ execute: 'guest-ping' }).then((answer) => {
      this.hasAgent = 'return' in answer;
      changed();
    });
  }

  ask(command: object): Promise<object> {
    const id = this.#nextId++;
    this.#agent?.write(`${JSON.stringify({ ...command, id })}\n`);
    return new Promise((resolve) => this.#answers.set(id, resolve));
  }

  shutDown(): void {
    if (this.hasAgent) void this.ask({ execute: 'guest-shutdown' });
    else this.#qemu.stdin?.write('system_powerdown\n');
  }

  kill(): void {
    this.#qemu.kill('SIGKILL');
  }
}
