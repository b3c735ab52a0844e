import { type ReactNode } from 'react';

/** One line of a list `mm-pairs`. */
export const Pair = ({ name, children }: { name: ReactNode; children: ReactNode }) => (
  <>
    <dt>{name}</dt>
    <dd>{children}</dd>
  </>
);
