import { z } from 'zod';
import { vmUuidSchema } from '../vm/vm.ts';

// Backups take about as long as loading their program. So this file, which they need, imports little.

/** Name of a restore point and of its folder: the time of its content, in UTC. */
export const pointNameSchema = z.string().regex(/^\d{4}-\d\d-\d\dT\d\d-\d\d-\d\dZ$/);

/** A cluster, and the names of all its hosts. */
export const clusterHostsSchema = z.object({ id: z.string(), hosts: z.array(z.string()) });
export type ClusterHosts = z.infer<typeof clusterHostsSchema>;

/** Location of a restore point. Its files are `repository/VM/POINT/FILE`. */
export interface PointPlace {
  /** Folder of the repository. */
  repository: string;
  /** UUID of the VM that was backed up. */
  vm: string;
  point: string;
}

/**
 * Returns the restore point that a file belongs to, judging by its path alone. Undefined if it belongs to
 * none.
 */
export function pointOfFile(path: string): PointPlace | undefined {
  const [point = '', vm = '', ...above] = path.split('/').slice(0, -1).reverse();
  if (!pointNameSchema.safeParse(point).success || !vmUuidSchema.safeParse(vm).success) return undefined;
  return { repository: above.reverse().join('/'), vm, point };
}

interface Disk {
  target: string;
  /** Its backing images, the nearest first. */
  below?: string[];
}

/**
 * Disks of a VM that was started directly from a restore point and still reads from it, also if a snapshot has put
 * other images in between.
 */
export const disksFromPoints = (disks: readonly Disk[]): { target: string; from: PointPlace }[] =>
  disks.flatMap(({ target, below = [] }) => {
    const [from] = below.flatMap((image) => pointOfFile(image) ?? []);
    return from === undefined ? [] : [{ target, from }];
  });
