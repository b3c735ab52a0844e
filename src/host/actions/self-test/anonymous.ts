import { findNames, type Span } from './findNames.ts';

/** Takes out of a report what could tell whose host it is. Pure. */

/** Paths that are the same on every host. */
const commonPath =
  /^\/(usr\/(s?bin|libexec|lib\/minime)\/[\w.-]+|dev\/(kvm|null|urandom|vhost-\w+|net\/tun)|run\/minime(\/restore-points\.sock)?|(var\/)?run\/libvirt\/[a-z]+-sock|var\/(lib|log)\/libvirt(\/qemu|\/minime-scratch|\/minime-(test-boot|self-test)[\w./-]*)?)$/;

/** Where only the distribution puts files, and libvirt's own settings. */
const packagedPath =
  /^\/((usr\/)?lib(64|exec)?\/[\w./+-]+|usr\/share\/[\w./+-]+|etc\/libvirt\/(hooks\/qemu|\w+\.conf))$/;

/** As a name, such a word tells nothing. Hiding it would garble the report, and show what the name is. */
const commonWord =
  /^(backup|boot|cluster|data|default|disk|file|guest|host|image|kvm|libvirt|log|minime|network|pool|qemu|restore|server|storage|system|test|virt|vm)s?$/i;

interface Rule {
  label: string;
  pattern: RegExp;
  keeps?: (found: string) => boolean;
}

/** Tells domains, accounts and files from other words. */
const isPrivateWord = (word: string): boolean =>
  /@|^xn--|\.qcow2|\.\p{L}{2,}(?!\w)/iu.test(word) &&
  !/^[^.]*\.(service|socket|sock|log|conf|js|cjs|bin|fd|rom)$/.test(word);

/**
 * These find what is private by its form. To take linear time, a pattern that reads a run of characters must either
 * match that run, or be unable to begin again in the middle of it.
 */
const rules: readonly Rule[] = [
  {
    // A denial may name a file of any VM or user. The audit log writes some names in hex.
    label: 'NAME',
    pattern: /(?<=\b(?:name|path|target|srcname|peer_addr|addr)=)(?:"[^"]*"|\S+)/g,
    keeps: (value) => /^"(\/|(restore-points\.sock|serial\.log|minime-(test-boot|self-test))")/.test(value),
  },
  { label: 'NAME', pattern: /(?<=\b(?:node|[A-Z]*[UG]ID)=)\S+/g },
  { label: 'URL', pattern: /(?<![a-z\d+])[a-z\d+]+:\/\/[^\s'"]+/gi },
  {
    label: 'PATH',
    pattern: /(?<=(['"]))\/.*?(?=\1|$)|(?<![\w'"])\/[^\s'"]*[^\s'".,:;)]|(?:\\|\b[A-Za-z]:)\\[^\s'"]+/gm,
    keeps: (path) => commonPath.test(path) || packagedPath.test(path),
  },
  { label: 'ID', pattern: /\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b|\b[0-9a-f]{16,}\b|SHA256:\S+/gi },
  {
    label: 'ADDRESS',
    pattern:
      /(?<!\d)\d{1,3}(\.\d{1,3}){3}(?!\d)|(?:(?<![\w:])|(?<=\b(?:addr|address|ip|mac):))([0-9a-f]{0,4}:){2,7}([0-9a-f]{1,4}\b|(?<=[0-9a-f]::))/gi,
  },
  {
    label: 'NAME',
    pattern: /[\p{L}\p{N}\p{M}_-]+(?:[.@][\p{L}\p{N}\p{M}_-]+)*/gu,
    keeps: (word) => !isPrivateWord(word),
  },
  {
    // Shells, URLs and systemd escape the characters of a name, which then no longer looks like a known one.
    label: 'NAME',
    pattern: /[\p{L}\p{N}\p{M}_%\\-]+/gu,
    keeps: (word) => !/%[\da-f]{2}|\\([0-3][0-7]{2}|[xu][\da-f]{2})/i.test(word),
  },
  {
    // This is the server in `nas1:/export`.
    label: 'NAME',
    pattern: /(?<![\p{L}\p{N}\p{M}_.-])[\p{L}\p{N}\p{M}_.-]+(?=:\/)/gu,
    keeps: (word) => /^(unix|file)$/.test(word),
  },
  {
    // libvirt quotes the names of its objects, also of those that no longer exist.
    label: 'NAME',
    pattern:
      /(?<=\b(?:bridge|domain|group|host|interface|name|network|pool|server|user|vol|volume) ['"])[^'"\n]+/gi,
    keeps: (name) => commonWord.test(name) || /^minime-(test-boot|self-test)$/.test(name),
  },
  {
    // libvirt cuts the name of a VM short in the names of its folder and its machine.
    label: 'NAME',
    pattern: /(?<=\b(?:domain|qemu)-\d{1,9}-)(?!minime-)[^\s/'"]+/g,
  },
];

/** Fills the spaces and quotes within names, so that a path does not seem to end there. The length stays the same. */
function withoutGaps(text: string, names: readonly Span[]): string {
  const isInName = new Uint8Array(text.length);
  for (const { start, end } of names) isInName.fill(1, start, end);
  return text.replace(/[\s'"]/g, (gap, at: number) => (isInName[at] === 1 ? '_' : gap));
}

/** `names` are those that no pattern can find, such as the names of hosts, VMs and pools. */
export function anonymous(original: string, names: readonly string[]): string {
  // Its digits are a hash of the host's name.
  const text = original.replace(/(minime-self-test)-[0-9a-f]+/g, '$1');
  const known = findNames(
    text,
    names.filter((name) => !commonWord.test(name)),
  );
  const searched = withoutGaps(text, known);
  // Everything is found before anything is replaced: a VM named "10" must not keep an address from being recognized.
  const longestAt = new Map<number, { end: number; label: string }>();
  const hide = ({ start, end }: Span, label: string): void => {
    if (end > (longestAt.get(start)?.end ?? 0)) longestAt.set(start, { end, label });
  };
  for (const { label, pattern, keeps } of rules)
    for (const { 0: found, index } of searched.matchAll(pattern))
      if (keeps?.(found) !== true) hide({ start: index, end: index + found.length }, label);
  for (const span of known) hide(span, 'NAME');

  let shown = '';
  for (let at = 0, hiddenUntil = 0; at < text.length; at++) {
    const hidden = longestAt.get(at);
    if (at >= hiddenUntil) shown += hidden?.label ?? text.charAt(at);
    hiddenUntil = Math.max(hiddenUntil, hidden?.end ?? 0);
  }
  return shown;
}
