import { dirname } from 'node:path';
import { Virsh } from '../../adapters/linux/libvirt/virsh.ts';
import type { Images } from '../../backup/images/images.ts';
import { mkdir } from '../../util/files.ts';
import type { TestContext } from './context.ts';
import { failed } from './steps.ts';
import { sectorBytes } from './tinyGuest.ts';

/** The guest needs less than a second, but the test gives way to all other work. */
export const guestS = 60;

/** Replaces the test VM with one of this definition, whose disk at `path` has this content. */
export async function defineGuest(
  { host, vm, tests }: TestContext,
  images: Images,
  { xml, path, content }: { xml: string; path: string; content: Buffer },
): Promise<void> {
  const file = { path, format: 'qcow2' } as const;
  await tests.remove(vm);
  await mkdir(dirname(path), { recursive: true, mode: 0o711 });
  await images.create(file, content.length);
  const image = await images.open(file, 'r+');
  try {
    await image.write(0, content);
    await image.flush();
  } finally {
    await image.close();
  }
  await images.forVms?.handOver(xml, path);
  await host.hypervisor.define(vm.uuid, { xml, tpm: [] });
}

export async function untilWritten(
  { host, runner, vm, signal }: TestContext,
  sectors: number,
): Promise<void> {
  const virsh = new Virsh(runner);
  for (const end = host.clock.elapsed() + guestS * 1000; host.clock.elapsed() < end;) {
    const figures = await virsh.run(['domblkstat', vm.uuid, 'vda']);
    if (Number(/wr_bytes (\d+)/.exec(figures)?.[1]) >= sectors * sectorBytes) return;
    await host.clock.sleep(500, signal);
  }
  const state = (await virsh.run(['domstate', vm.uuid, '--reason'])).trim();
  throw failed(
    `The test VM wrote nothing to its disk within ${guestS} s. It is ${state}.`,
    'Look for errors of KVM and of the system disk in dmesg.',
  );
}

/** The guest writes its second sector when a key is pressed. */
export async function makeGuestWrite(context: TestContext): Promise<void> {
  await new Virsh(context.runner).run(['send-key', context.vm.uuid, 'KEY_ENTER']);
  await untilWritten(context, 2);
}
