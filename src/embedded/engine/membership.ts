/** Groups of hosts that are connected, directly or through others. Keeps the given order. */
export function sidesOf<T extends object>(all: readonly T[], connected: (a: T, b: T) => boolean): T[][] {
  const left = [...all];
  const sides: T[][] = [];
  for (let first = left.shift(); first !== undefined; first = left.shift()) {
    const side = [first];
    // `side` grows during this loop.
    for (const member of side) {
      for (const other of [...left]) {
        if (!connected(member, other)) continue;
        left.splice(left.indexOf(other), 1);
        side.push(other);
      }
    }
    sides.push(all.filter((one) => side.includes(one)));
  }
  return sides;
}

/** What Corosync's votequorum keeps on one host. */
export interface Voter {
  /** Undefined while it is what the configuration says. */
  expected: number | undefined;
  /** `wait_for_all` is armed. Corosync arms it at its start, and again at every loss of quorum. */
  waits: boolean;
  isQuorate: boolean;
}

export const newVoter = (): Voter => ({ expected: undefined, waits: true, isQuorate: false });

export interface Tally {
  expected: number;
  total: number;
  needed: number;
  isQuorate: boolean;
}

/**
 * Counts the votes of one side, like `are_we_quorate` in Corosync's votequorum. `witness` is undefined if the
 * cluster has none. Two hosts use `wait_for_all`, and without a witness `two_node`, with which one vote is enough.
 */
export function tally(side: readonly Voter[], hosts: number, witness: 0 | 1 | undefined): Tally {
  const total = side.length + (witness ?? 0);
  // Hosts that join a side with quorum take over what that side expects.
  const quorate = side.filter(({ isQuorate }) => isQuorate);
  const configured = hosts + (witness === undefined ? 0 : 1);
  const expectations = (quorate.length > 0 ? quorate : side).map(({ expected }) => expected ?? configured);
  const expected = Math.max(total, ...expectations);
  const needed = hosts === 2 && witness === undefined ? 1 : Math.floor(expected / 2) + 1;
  const waits = hosts === 2 && side.every((voter) => voter.waits) && total !== expected;
  return { expected, total, needed, isQuorate: !waits && total >= needed };
}
