import { randomBytes, randomUUID } from 'node:crypto';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { biosUuid } from '../../../src/vmware/uuid.ts';
import { must } from '../command.ts';

/** Installed as both `vmrun` and `vmware`. */
export const vmrunSource = fileURLToPath(new URL('vmrun.py', import.meta.url));

interface NewVm {
  /** Its disk begins with this. */
  content: Buffer;
  /** One of qemu-img's. Default: `twoGbMaxExtentSparse`, which Workstation proposes. */
  subformat?: string;
  vmx?: Record<string, string>;
}

/** Makes `FOLDER/NAME/NAME.vmx` with a disk of 64 MiB. Resolves with its UUID. */
export async function newVm(folder: string, name: string, options: NewVm): Promise<string> {
  const { content, subformat = 'twoGbMaxExtentSparse', vmx } = options;
  const [stem, uuid] = [`${folder}/${name}/${name}`, randomUUID()];
  await mkdir(`${folder}/${name}`, { recursive: true });
  await writeFile(`${stem}.raw`, Buffer.concat([content], 64 * 2 ** 20));
  await must([
    'qemu-img',
    'convert',
    '-fraw',
    '-Ovmdk',
    `-osubformat=${subformat}`,
    `${stem}.raw`,
    `${stem}.vmdk`,
  ]);
  await rm(`${stem}.raw`);
  const settings = {
    ...{ '.encoding': 'UTF-8', 'virtualHW.version': '21', displayName: name.replaceAll('"', '|22') },
    ...{ guestOS: 'other-64', memSize: '32', 'uuid.bios': biosUuid(uuid), 'lab.tools': 'TRUE' },
    ...{ 'sata0.present': 'TRUE', 'sata0:0.present': 'TRUE', 'sata0:0.fileName': `${name}.vmdk` },
    ...{ 'ethernet0.present': 'TRUE', 'ethernet0.virtualDev': 'e1000' },
    'ethernet0.generatedAddress': `00:0c:29:${randomBytes(3).toString('hex').replace(/..\B/g, '$&:')}`,
    ...vmx,
  };
  await writeFile(
    `${stem}.vmx`,
    Object.entries(settings)
      .map(([key, value]) => `${key} = "${value}"\n`)
      .join(''),
  );
  return uuid;
}
