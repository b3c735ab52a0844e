import { unreadableOvf } from './part.ts';

/** Writers mean 2^20 by `MegaBytes` and `MB`. */
function factorOf(term: string): number {
  const [, base, power = '1'] = /^\+?(\d+(?:\.\d+)?)(?:\^([+-]?\d+))?$/.exec(term) ?? [];
  if (base !== undefined) return Number(base) ** Number(power);
  if (
    !/^(?:(?:kilo|kibi|mega|mebi|giga|gibi|tera|tebi|[kmgt]i?)?(?:bytes?|bits?|b)|[kmgt]i?o?|kilo|(?:meg|gig)[as]?)$/.test(
      term,
    )
  )
    return Number.NaN;
  return 1024 ** ('kmgt'.indexOf(term.charAt(0)) + 1) / (/bits?$/.test(term) ? 8 : 1);
}

/** A programmatic unit of DSP0004, such as `byte * 2^20` or `byte*1024*1024`, or a word. Throws `invalid-input`. */
export function bytesIn(units: string, usual: number): number {
  if (units === '') return usual;
  const terms = units.length > 100 ? [] : `*${units.toLowerCase().replace(/\s/g, '')}`.split(/(?=[*/])/);
  const bytes = terms.reduce(
    (product, term) =>
      term.startsWith('*') ? product * factorOf(term.slice(1)) : product / factorOf(term.slice(1)),
    1,
  );
  if (bytes > 0 && Number.isFinite(bytes) && terms.filter((term) => /[a-z]/.test(term)).length === 1)
    return bytes;
  throw unreadableOvf(`"${units.slice(0, 100)}" is not a unit of size, such as "byte * 2^20".`);
}
