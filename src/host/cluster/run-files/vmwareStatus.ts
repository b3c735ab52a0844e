import { join } from 'node:path';
import type { z } from 'zod';
import { vmwareSectionSchema } from '../../../contract/host-api/vmwareSection.ts';
import type { Host } from '../../host.ts';
import { readIfExists, readJsonIfExists } from '../../util/filesIfThere.ts';
import { perHost } from '../../util/perHost.ts';
import { validJson } from '../../util/validJson.ts';
import { StatusFile } from './statusFile.ts';

/** The part of the section `vmware` that the keeper provides. */
const statusSchema = vmwareSectionSchema.pick({ keeper: true, problems: true });
export type VmwareStatus = z.infer<typeof statusSchema>;

export const vmwareStatusName = 'vmware.json';
export const notKeeper: VmwareStatus = { problems: [] };

export const vmwareStatusFile = (host: Host): StatusFile<VmwareStatus> =>
  new StatusFile(host, vmwareStatusName);

/** The file has all VMs, and is read for each question of each other host. */
const lastRead = perHost(() => ({ text: '', status: notKeeper }));

/** The caller must not change it. */
export async function readVmwareStatus(host: Host): Promise<VmwareStatus> {
  const text = await readIfExists(join(host.paths.run, vmwareStatusName));
  if (text === undefined) return notKeeper;
  const last = lastRead(host);
  if (last.text !== text) Object.assign(last, { text, status: validJson(text, statusSchema) ?? notKeeper });
  return last.status;
}

/** What any Linux host has to report about the keeper. */
export const standbyStatusName = 'vmware-standby.json';

export const standbyStatusFile = (host: Host): StatusFile<VmwareStatus> =>
  new StatusFile(host, standbyStatusName);

export const readStandbyProblems = async (host: Host): Promise<VmwareStatus['problems']> =>
  (await readJsonIfExists(join(host.paths.run, standbyStatusName), statusSchema))?.problems ?? [];
