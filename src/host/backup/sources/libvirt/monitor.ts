import { z } from 'zod';
import { MinimeError } from '../../../../contract/errors.ts';
import type { Virsh } from '../../../adapters/linux/libvirt/virsh.ts';
import { validJson } from '../../../util/validJson.ts';

/** libvirt itself waits 30 s for another job of the VM before it says so. */
const answerMs = 45_000;

const replySchema = z.object({
  return: z.unknown().optional(),
  error: z.object({ desc: z.string() }).optional(),
});

const nodeSchema = z.object({
  'node-name': z.string(),
  drv: z.string(),
  file: z.string(),
  'dirty-bitmaps': z
    .array(
      z.object({
        name: z.string().default(''),
        recording: z.boolean(),
        inconsistent: z.boolean().default(false),
      }),
    )
    .default([]),
});
/** One layer of a disk in QEMU. Its name depends on the version of libvirt. */
export type QemuNode = z.infer<typeof nodeSchema>;

const devicesSchema = z.array(z.object({ qdev: z.string().default(''), inserted: nodeSchema.optional() }));

export const isRefusal = (error: unknown): error is MinimeError =>
  error instanceof MinimeError && error.kind === 'tool-failed';

/**
 * The monitor of a running VM's QEMU. Any command, even a question, makes libvirt mark the VM as tainted until
 * it stops. All methods reject with `tool-failed` if libvirt or QEMU refuses.
 */
export class Monitor {
  readonly #virsh: Virsh;
  readonly #uuid: string;

  constructor(virsh: Virsh, uuid: string) {
    this.#virsh = virsh;
    this.#uuid = uuid;
  }

  async run(execute: string, parameters: object = {}): Promise<unknown> {
    const command = JSON.stringify({ execute, arguments: parameters });
    const said = await this.#virsh.run(['qemu-monitor-command', this.#uuid, command], answerMs);
    const reply = validJson(said, replySchema);
    if (reply?.return !== undefined) return reply.return;
    throw refused(execute, reply?.error?.desc);
  }

  /** QEMU carries out all of these commands at one moment, or none. */
  async together(...commands: [type: string, data: object][]): Promise<void> {
    await this.run('transaction', { actions: commands.map(([type, data]) => ({ type, data })) });
  }

  nodes(): Promise<QemuNode[]> {
    return this.#ask(z.array(nodeSchema), 'query-named-block-nodes', { flat: true });
  }

  /** The node that each disk writes to, by the alias of the disk. A backup job puts another one on top. */
  async topNodes(): Promise<Map<string, QemuNode>> {
    const devices = await this.#ask(devicesSchema, 'query-block');
    return new Map(
      devices.flatMap(({ qdev, inserted }) => {
        // Disks on virtio and USB are a part of the device that has the alias.
        const alias = /^\/machine\/peripheral\/([^/]+)/.exec(qdev)?.[1] ?? qdev;
        return inserted === undefined || alias === '' ? [] : [[alias, inserted] as const];
      }),
    );
  }

  async #ask<T>(schema: z.ZodType<T>, execute: string, parameters?: object): Promise<T> {
    const { data } = schema.safeParse(await this.run(execute, parameters));
    if (data === undefined) throw refused(execute, undefined);
    return data;
  }
}

const refused = (command: string, why: string | undefined): MinimeError =>
  new MinimeError({
    kind: 'tool-failed',
    message: why === undefined ? `QEMU's answer to ${command} cannot be read` : `QEMU says: ${why}`,
  });
