import { shortenMiddle } from './format.ts';

/** The most characters for which there is room, if a table has half the width of the screen, or all of it. */
const mostCharacters = { half: 13, full: 22 };

interface HostNameProps {
  name: string;
  /** Width of the table. */
  width?: keyof typeof mostCharacters;
}

/**
 * The name of a host in a table. A long one, for example with its domain, is shortened in the middle: hosts often differ at
 * both ends. The tooltip and screen readers have the whole name.
 */
export function HostName({ name, width = 'full' }: HostNameProps) {
  const short = shortenMiddle(name, mostCharacters[width]);
  if (short === name) return name;
  return (
    <span title={name} className="mm-nowrap">
      <span aria-hidden>{short}</span>
      <span className="pf-v6-screen-reader">{name}</span>
    </span>
  );
}
