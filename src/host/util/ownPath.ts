import { lstatSync, readlinkSync } from 'node:fs';
import { dirname, join, resolve, sep } from 'node:path';
import { MinimeError } from '../../contract/errors.ts';

/** As many as the kernel follows. */
const mostLinks = 40;

/**
 * A path that an admin or a definition names, made absolute and without links. What does not exist yet stays as it is.
 * Throws `not-permitted` for a link that belongs neither to root nor to this user: anyone may have planted it.
 */
export function ownPath(path: string, links = 0): string {
  const full = resolve(path);
  const parent = dirname(full);
  if (parent === full) return full;
  const here = join(ownPath(parent, links), full.slice(parent.length).replace(sep, ''));
  const link = linkAt(here);
  if (link === undefined) return here;
  const target = resolve(dirname(here), readlinkSync(here));
  if (links < mostLinks && (link.uid === 0 || link.uid === process.getuid?.()))
    return ownPath(target, links + 1);
  throw new MinimeError({
    kind: 'not-permitted',
    message:
      links < mostLinks
        ? `${here} is a link of another user than root, so it is not followed.`
        : `${here} is a link that leads in a circle.`,
    remedy: `Name the folder itself (${target}), or make the link anew as root.`,
  });
}

/** Whoever uses the path reports what else is wrong with it. */
function linkAt(path: string): { uid: number } | undefined {
  try {
    const found = lstatSync(path);
    return found.isSymbolicLink() ? found : undefined;
  } catch {
    return undefined;
  }
}
