/** Joins rows of cells into CSV as in RFC 4180. */
export const csvText = (lines: readonly (readonly string[])[]): string =>
  `${lines.map((line) => line.map(cell).join(',')).join('\r\n')}\r\n`;

/**
 * Where a formula could begin. Spreadsheets in many languages split at semicolons or tabs instead of commas, and then
 * miss the quotation marks around a cell, so each part of it counts.
 */
const formulaStart = /^(?=[\t\r])|(?<=^|[;\t\r\n])(?=[ "]*[=+\-@＝＋－＠])/g;

/** Escapes names that look like a formula, so a spreadsheet does not run them. */
function cell(value: string): string {
  const plain = Number.isNaN(Number(value)) ? value.replace(formulaStart, "'") : value;
  return /[",;\t\r\n]/.test(plain) ? `"${plain.replaceAll('"', '""')}"` : plain;
}
