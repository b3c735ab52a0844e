import { expect, it } from 'vitest';
import type { Finding } from '../../../../src/contract/finding.ts';
import { deployedCluster } from '../testing/deployedCluster.ts';
import { specOf } from '../testing/specs.ts';
import { restoreMembers, specWithoutNew } from './joinRunning.ts';

it('reports that the members still count a host that failed to join, if they cannot be restored', async () => {
  const findings: Finding[] = [];
  const context = {
    // No member can be reached any more.
    hosts: new Map(),
    resources: { version: '1', files: [] },
    reporter: { step: () => undefined, finding: (finding: Finding) => void findings.push(finding) },
    signal: new AbortController().signal,
  };
  await expect(restoreMembers(specOf(2), [], 'n3', context)).resolves.toBeUndefined();
  expect(findings).toMatchObject([
    { id: 'members-not-restored', severity: 'error', host: 'n3', cause: 'n1 cannot be reached.' },
  ]);
});

it('returns to a cluster without the host, even if an interrupted attempt has recorded it', () => {
  const { design } = deployedCluster(specOf(2));
  const names = specWithoutNew({ ...design, spec: specOf(3) }, 'n3')?.hosts.map(({ nodeName }) => nodeName);
  expect(names).toEqual(['n1', 'n2']);
});

it('never takes out a host that was a working member before it was added again', () => {
  expect(specWithoutNew(deployedCluster(specOf(3)).design, 'n3')).toBeNull();
});
