import { join } from 'node:path';
import type { z } from 'zod';
import { vmwareSectionSchema } from '../../contract/host-api/vmwareSection.ts';
import type { Host } from '../host.ts';
import { readJsonIfExists } from '../util/filesIfThere.ts';
import { StatusFile } from './statusFile.ts';

/** The part of the section `vmware` that the keeper provides. */
const statusSchema = vmwareSectionSchema.pick({ keeper: true, problems: true });
export type VmwareStatus = z.infer<typeof statusSchema>;

export const vmwareStatusName = 'vmware.json';
export const notKeeper: VmwareStatus = { problems: [] };

export const vmwareStatusFile = (host: Host): StatusFile<VmwareStatus> =>
  new StatusFile(host, vmwareStatusName);

export const readVmwareStatus = async (host: Host): Promise<VmwareStatus> =>
  (await readJsonIfExists(join(host.paths.run, vmwareStatusName), statusSchema)) ?? notKeeper;

/** What any Linux host has to report about the keeper. */
export const standbyStatusName = 'vmware-standby.json';

export const standbyStatusFile = (host: Host): StatusFile<VmwareStatus> =>
  new StatusFile(host, standbyStatusName);

export const readStandbyProblems = async (host: Host): Promise<VmwareStatus['problems']> =>
  (await readJsonIfExists(join(host.paths.run, standbyStatusName), statusSchema))?.problems ?? [];
