import type { LeftOut } from '../../../../../contract/backups/leftOut.ts';
import { toErrorInfo } from '../../../../../contract/errors.ts';
import { limits, shownLimit } from '../../../../../contract/limits.ts';
import { formatBytes } from '../../../../../util/words.ts';
import { parseXml } from '../../../../../util/xml.ts';
import { pathOf } from '../../../../adapters/linux/libvirt/definitions/disk.ts';
import { findVolume } from '../../../../adapters/linux/libvirt/definitions/volumes.ts';
import { Virsh } from '../../../../adapters/linux/libvirt/virsh.ts';
import type { Runner } from '../../../../ports/runner.ts';
import { excludedDisk } from '../../leftOut.ts';
import type { DiskSnapshot, PointFile, SnapshotOptions } from '../../source.ts';
import { type KeptMedium, mediaList, packedFile, sumOf, unpacked } from './keptMedia.ts';
import { type Medium, mediaIn } from './namedMedia.ts';

const readMs = 30_000;

/**
 * Prints the size of a file or device, then the beginning of its packed content unless it is too large. It is a process of
 * its own, since media often lie on a file server that nothing else needs, and whose death must not cost the backup.
 */
const packing = `if [ -b "$1" ]; then size=$(blockdev --getsize64 "$1")
elif [ -f "$1" ]; then size=$(stat -L -c %s -- "$1")
else echo 'There is no such file.' >&2; false
fi || exit
echo "$size"
[ "$size" -gt "$2" ] || gzip -n <"$1" | head -c "$3"`;

interface Packed extends KeptMedium {
  bytes: Buffer;
}

/** `why` follows what the medium is. */
type Outcome = { medium: Medium; packed: Packed } | { medium: Medium; why: string };

export interface ReadMedia {
  files: PointFile[];
  kept: string[];
  leftOut: LeftOut[];
}

/** Adds the small media of a VM to the snapshot that `take` makes. Replicas have none. */
export async function withMedia(
  runner: Runner,
  uuid: string,
  { alwaysTracks, excluded }: SnapshotOptions,
  take: () => Promise<DiskSnapshot>,
): Promise<DiskSnapshot> {
  if (alwaysTracks === true) return await take();
  // This comes first, so that the snapshot does not last longer for it.
  const xml = await new Virsh(runner).run(['dumpxml', uuid, '--inactive']);
  const { files, kept, leftOut } = await readMedia(runner, xml, excluded);
  const snapshot = await take();
  const known = [...kept, ...leftOut.map(({ target }) => target)];
  const others = snapshot.leftOut
    .filter(({ target }) => !known.includes(target))
    .map((each) =>
      each.kind === 'medium' ? { ...each, why: `${each.why} that only the running VM has` } : each,
    );
  return { ...snapshot, files: [...(snapshot.files ?? []), ...files], leftOut: [...others, ...leftOut] };
}

/** Packs the media of a definition that are within the limits, and says why each other one is left out. */
export async function readMedia(
  runner: Runner,
  xml: string,
  excluded: readonly string[],
): Promise<ReadMedia> {
  const all = mediaIn(parseXml(xml, 'domain'));
  const outcomes: Outcome[] = [];
  for (const medium of all.filter(({ name }) => !excluded.includes(name)))
    outcomes.push(
      outcomes.length < limits.media.value
        ? await pack(runner, medium)
        : { medium, why: `beyond the first ${limits.media.value} media` },
    );
  const chosen = withinLimit(outcomes);
  const kept = chosen.flatMap((each) => ('packed' in each ? each.packed : []));
  const list = { media: kept.map(({ name, path, size, sha256 }) => ({ name, path, size, sha256 })) };
  return {
    kept: kept.map(({ name }) => name),
    files: [
      ...(kept.length === 0 ? [] : [{ path: mediaList, bytes: Buffer.from(`${JSON.stringify(list)}\n`) }]),
      ...kept.map(({ name, bytes }) => ({ path: packedFile(name), bytes })),
    ],
    leftOut: [
      ...all.flatMap(({ name }) => (excluded.includes(name) ? excludedDisk(name) : [])),
      ...chosen.flatMap((each) => ('why' in each ? leftOutFor(each.medium, each.why) : [])),
    ],
  };
}

function leftOutFor({ name, what, source }: Medium, why: string): LeftOut {
  const path = pathOf(source);
  const named = path === undefined ? what : `${what} (${path})`;
  return { target: name, kind: 'medium', why: `it is ${named} ${why}`.slice(0, 2000) };
}

const noRoom = `that does not fit into the ${shownLimit(limits.packedMedia)} that the media of a restore point may take, compressed`;

async function pack(runner: Runner, medium: Medium): Promise<Outcome> {
  const { name, source, obstacle } = medium;
  if (obstacle !== undefined) return { medium, why: obstacle };
  if (!/^[a-z0-9]{1,32}$/.test(name)) return { medium, why: 'whose name cannot be that of a file' };
  try {
    const path = pathOf(source.kind === 'volume' ? await findVolume(new Virsh(runner), source) : source);
    if (path === undefined) return { medium, why: 'that is no file or device of this host' };
    const [most, mostPacked] = [limits.medium.value, limits.packedMedia.value];
    const { code, stdout, stderr } = await runner.run(
      ['sh', '-c', packing, 'sh', path, String(most), String(mostPacked + 1)],
      { timeoutMs: readMs, isBinary: true, onStorage: true },
    );
    if (code !== 0) throw new Error(stderr.trim());
    const lineEnd = stdout.indexOf('\n');
    const [size, bytes] = [
      Number(stdout.slice(0, lineEnd)),
      Buffer.from(stdout.slice(lineEnd + 1), 'latin1'),
    ];
    if (size > most)
      return {
        medium,
        why: `of ${formatBytes(size)}, and only media up to ${shownLimit(limits.medium)} are kept`,
      };
    if (bytes.length > mostPacked) return { medium, why: noRoom };
    if (stderr !== '') throw new Error(stderr.trim());
    const sum = await sumOf(unpacked(bytes, most));
    if (sum.size !== size) throw new Error('It has changed meanwhile.');
    return { medium, packed: { name, path, ...sum, bytes } };
  } catch (error) {
    const why = error instanceof Error ? error.message : toErrorInfo(error).message;
    return { medium, why: `that cannot be read: ${why}` };
  }
}

/** The smallest come first, since seeds are small. A kernel is kept only with its initrd, as no other would fit it. Pure. */
function withinLimit(outcomes: readonly Outcome[]): Outcome[] {
  const isBoot = ({ medium }: Outcome): boolean => medium.kind === 'boot';
  const groups = [...outcomes.filter((each) => !isBoot(each)).map((each) => [each]), outcomes.filter(isBoot)];
  const bytesOf = (group: readonly Outcome[]): number =>
    group.reduce((sum, each) => sum + ('packed' in each ? each.packed.bytes.length : 0), 0);
  let room = limits.packedMedia.value;
  return groups
    .sort((one, other) => bytesOf(one) - bytesOf(other))
    .flatMap((group) => {
      const lacking = group.find((each) => 'why' in each)?.medium.name;
      if (lacking === undefined && bytesOf(group) <= room) {
        room -= bytesOf(group);
        return group;
      }
      const why = lacking === undefined ? noRoom : `and of no use without ${lacking}`;
      return group.map((each) => ('why' in each ? each : { medium: each.medium, why }));
    });
}
