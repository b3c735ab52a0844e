/**
 * The addresses in a list as mail programs and spreadsheets give it: `"Doe, Jo" <jo@example.net>; ops@example.net (Ops)`.
 * What is neither an address nor the name of one is returned too, so that the form can point at it.
 */
export function mailAddressesIn(typed: string): string[] {
  const parts = typed
    .normalize('NFKC')
    .replace(/\p{Cf}/gu, '')
    // A folded header.
    .replace(/^([^@\n]*|.*[,;][^@\n]*)\n[ \t]+(?=<)/gm, '$1 ')
    .replace(/(mailto:[^\s@]+@[^\s?<>,;]+)\?[^\s<>\]),;]*/gi, '$1')
    // Outlook repeats an address as a link.
    .replace(/(<[^<>]+)<mailto:[^<>]*>\s*>/gi, '$1>')
    .replace(/\[mailto:([^\]]*)\]/gi, '<$1>')
    .replace(/"(?:[^"\\]|\\.)*"\s*(?=<)|\([^()@]*\)|mailto:/gi, ' ')
    .replace(/\(([^()]*)\)(?!\s*<)/g, '<$1>')
    // A header or a group.
    .replace(/(^|[;\n])[^@<>:;,\n]*:/g, '$1')
    .split(/[;\n]|(?<=>)/);
  return [...new Set(parts.flatMap(addressesOf).map(plain))];
}

function addressesOf(part: string): string[] {
  const [, before = part, address] = /^([^<]*)<([^<>]*)>$/.exec(part) ?? [];
  const words = before.split(/[\s,]+/).filter((word) => word !== '');
  if (address === undefined) return words;
  // A name may have an @ too, as in IT@HQ. A word like ops.example.net before a comma is a mistyped address.
  const isBare = (word: string): boolean =>
    /@.*\./.test(word) || (/@|\.\w+\.[a-z]{2,}$/.test(word) && before.includes(`${word},`));
  // Outlook does not quote the comma in "Doe, Jo", so the name is all that follows the last bare address.
  return [...words.slice(0, words.findLastIndex(isBare) + 1), address.trim()];
}

function plain(word: string): string {
  const address = word
    .replace(/^['"“‘(](.*)['"”’)]$/, '$1')
    .replaceAll('’', "'")
    .replace(/(@.*\w)\.$/, '$1');
  return address.replace(/(?<=@)[\p{L}\p{M}\d.-]+$/u, (domain) =>
    /\P{ASCII}/u.test(domain) && URL.canParse(`http://${domain}`)
      ? new URL(`http://${domain}`).hostname
      : domain,
  );
}
