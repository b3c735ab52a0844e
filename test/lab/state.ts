import { mkdir, readdir, readFile, rename, writeFile } from 'node:fs/promises';
import { BlockList } from 'node:net';
import { basename } from 'node:path';
import { z } from 'zod';
import { MinimeError } from '../../src/contract/errors.ts';
import { must } from './command.ts';
import { withLock } from './lock.ts';
import { keepLocksSchema } from './machine/keptLocks.ts';
import { labDirectory, labNameSchema, labsDirectory, likes, lockPath, releases, slots } from './names.ts';

const stateSchema = z.object({
  name: labNameSchema,
  /** Determines addresses and interface names. Unique among the labs of this machine. */
  slot: z.number().int().min(0),
  /** Key of the cached image that the hosts run on. */
  image: z.string(),
  /** Debian release of that image. */
  release: z.enum(releases),
  /** The distribution that the image imitates. */
  like: z.enum(likes).optional(),
  hosts: z.array(z.string()).min(1),
  /** Pulled cables: host and link number. */
  cutLinks: z.array(z.object({ host: z.string(), link: z.number().int() })),
  /** Hosts that are cut off from all others. Empty if there is no partition. */
  partition: z.array(z.string()),
  /** How long the locks of a host stay after a power cut. Absent if they do not. */
  keepLocks: keepLocksSchema.optional(),
  /** See `UpOptions`. */
  selfTests: z.literal(true).optional(),
  sharesNothing: z.literal(true).optional(),
  /** The kept lab whose hosts these were. */
  snapshot: z.string().optional(),
});
export type LabState = z.infer<typeof stateSchema>;

export const stateFile = 'lab.json';

/** Undefined if there is no such lab. */
export const readState = (name: string): Promise<LabState | undefined> => readStateIn(labDirectory(name));

/** The state of the lab whose files are, or were, in this folder. */
export async function readStateIn(folder: string): Promise<LabState | undefined> {
  const path = `${folder}/${stateFile}`;
  let text: string;
  try {
    text = await readFile(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
  const parsed = stateSchema.safeParse(JSON.parse(text));
  if (parsed.success) return parsed.data;
  throw new MinimeError({
    kind: 'storage',
    message: `${path} is not a lab state this version understands.`,
    remedy: `Remove the lab with "npm run lab -- down --lab ${basename(folder)}".`,
    details: parsed.error.message,
  });
}

/** Undefined also if the state cannot be read: nobody can use that lab, and only bring it down. */
export async function readableState(name: string): Promise<LabState | undefined> {
  try {
    return await readState(name);
  } catch (error) {
    if (error instanceof MinimeError || error instanceof SyntaxError) return undefined;
    throw error;
  }
}

export async function writeState(state: LabState): Promise<void> {
  const path = `${labDirectory(state.name)}/${stateFile}`;
  await mkdir(labDirectory(state.name), { recursive: true });
  await writeFile(`${path}.new`, `${JSON.stringify(state, null, 2)}\n`);
  await rename(`${path}.new`, path);
}

export async function listLabs(): Promise<string[]> {
  try {
    const entries = await readdir(labsDirectory, { withFileTypes: true });
    return entries
      .filter((entry) => entry.isDirectory())
      .map((entry) => entry.name)
      .sort();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
}

/** Writes the first state of a new lab, with the first slot that no other lab and no route of this machine uses. */
export async function createState(first: Omit<LabState, 'slot'>): Promise<LabState> {
  return await withLock(
    lockPath('slots'),
    () => undefined,
    async () => {
      const taken = new Set<number>();
      for (const name of await listLabs()) {
        const other = name === first.name ? undefined : await readableState(name);
        if (other !== undefined) taken.add(other.slot);
      }
      const routes = await routedNetworks();
      for (const slot of slots) {
        if (taken.has(slot) || collides(slot, routes)) continue;
        const state: LabState = { ...first, slot };
        await writeState(state);
        return state;
      }
      throw new MinimeError({
        kind: 'conflict',
        message: `No free network is left for lab ${first.name} between 10.100.0.0 and 10.199.255.255.`,
        remedy: 'Bring down labs that are no longer needed: "npm run lab -- status" lists them.',
      });
    },
  );
}

async function routedNetworks(): Promise<string[]> {
  const routes = z
    .array(z.object({ dst: z.string() }))
    .parse(JSON.parse(await must(['ip', '-4', '-json', 'route', 'show', 'table', 'all'])));
  return routes.map((route) => route.dst).filter((dst) => /^[0-9.]+(\/[0-9]+)?$/.test(dst));
}

function collides(slot: number, routes: readonly string[]): boolean {
  const first = `10.${100 + slot}.0.0`;
  const own = new BlockList();
  own.addSubnet(first, 16);
  return routes.some((route) => {
    const [address = '', bits = '32'] = route.split('/');
    const theirs = new BlockList();
    theirs.addSubnet(address, Number(bits));
    return own.check(address) || theirs.check(first);
  });
}
