import { describe, expect, it } from 'vitest';
import { hostPaths } from '../../../../src/contract/hostPaths.ts';
import { deployedCluster } from '../testing/deployedCluster.ts';
import { specOf } from '../testing/specs.ts';
import { AUTHKEY, design } from './design.ts';

const good = 'a'.repeat(64);
const other = 'b'.repeat(64);

/** The secrets that a plan takes from hosts with these files. The first host leads. */
async function adopted(clusterKeys: readonly string[], authkeys: readonly number[] = []) {
  const spec = specOf(3);
  const cluster = deployedCluster(spec);
  for (const [index, { files }] of cluster.hosts.entries()) {
    const file = (content: Buffer) => ({ content, mode: '0600' });
    const key = clusterKeys[index];
    if (key !== undefined) files.set(hostPaths.clusterKey, file(Buffer.from(key)));
    const length = authkeys[index];
    if (length !== undefined) files.set(AUTHKEY, file(Buffer.alloc(length, 7)));
  }
  const { hosts, resources } = cluster.design;
  const { secrets } = await design(spec, hosts, resources, new Set(), new AbortController().signal);
  return { clusterKey: secrets.clusterKey?.toString().trim(), authkey: secrets.authkey?.length };
}

describe('the keys of a deployed cluster', () => {
  it.each([
    ['is empty, as after a power cut', ''],
    ['was cut short', good.slice(0, 20)],
    ['is another one, as after a restore from an old backup', other],
  ])('are those of the other hosts if the key of the first host %s', async (_, damaged) => {
    expect(await adopted([`${damaged}\n`, `${good}\n`, `${good}\n`])).toMatchObject({ clusterKey: good });
  });

  it('are those of the first host if the others have none', async () => {
    expect(await adopted([`${good}\n`])).toMatchObject({ clusterKey: good });
  });

  it('include no heartbeat key that Corosync would refuse', async () => {
    expect(await adopted([], [0, 256, 256])).toMatchObject({ authkey: 256 });
    expect(await adopted([], [0])).toMatchObject({ authkey: undefined });
  });
});

it('has a member lead, not a new host on which Pacemaker runs without a cluster', async () => {
  const spec = specOf(3);
  const { hosts, resources } = deployedCluster(spec).design;
  const [fresh, ...members] = hosts;
  if (fresh === undefined) throw new Error('the cluster has hosts');
  const { manifest: _manifest, record: _record, ...existing } = fresh.existing;
  const { signal } = new AbortController();
  const { leader } = await design(spec, [{ ...fresh, existing }, ...members], resources, new Set(), signal);
  expect(leader.name).toBe('n2');
});
