export const code = (text: string): string => `\`${text}\``;

/** Outside of code, `<` would begin an HTML tag, and `*` an emphasis. */
const cell = (text: string): string =>
  text.replace(/`[^`]*`|[<*]/g, (part) => (part.length > 1 ? part : `\\${part}`)).replaceAll('|', '\\|');

export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string => `| ${cells.map(cell).join(' | ')} |`;
  return [line(head), `|${'---|'.repeat(head.length)}`, ...rows.map(line)].join('\n');
}

export const page = (title: string, ...blocks: readonly string[]): string =>
  `${[`# ${title}`, '<!-- Written by `npm run docs:reference`. Change the source, not this page. -->', ...blocks].join('\n\n')}\n`;
