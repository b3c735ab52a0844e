import type { Policy } from '../../contract/cluster/policy.ts';
import { MinimeError } from '../../contract/errors.ts';
import type { Finding } from '../../contract/finding.ts';
import type { FindingId } from '../../contract/findingIds.ts';

/**
 * Finds contradictions in a policy, for the admin who edits it. A failover copes with all of them: `cause`
 * says how. `nameOf` returns the name of a VM by its UUID.
 */
export function policyProblems(policy: Policy, nameOf: (uuid: string) => string): Finding[] {
  return [
    ...listedTwice(policy, nameOf),
    ...preferredNotAllowed(policy, nameOf),
    ...groupsTooSmall(policy),
    ...contradictions(policy, nameOf),
  ];
}

/** Throws `invalid-input` for a policy with contradictions, which neither a console nor a command may apply. */
export function requireConsistent(policy: Policy, nameOf: (uuid: string) => string): void {
  const problems = policyProblems(policy, nameOf);
  const [first] = problems;
  if (first === undefined) return;
  throw new MinimeError({
    kind: 'invalid-input',
    message: 'The policy contradicts itself, so it was not applied.',
    cause: problems.map(({ title }) => title).join(' '),
    remedy: first.remedy,
  });
}

function warning(id: FindingId, subject: string, title: string, cause: string, remedy: string): Finding {
  return { id, severity: 'warning', subject, title, cause, remedy };
}

function listedTwice(policy: Policy, nameOf: (uuid: string) => string): Finding[] {
  const seen = new Set<string>();
  const twice = new Set<string>();
  for (const uuid of policy.tiers.flatMap((tier) => tier.vms)) (seen.has(uuid) ? twice : seen).add(uuid);
  return [...twice]
    .map(nameOf)
    .map((name) =>
      warning(
        'policy-vm-listed-twice',
        name,
        `${name} has two places in the restart order.`,
        'Only the first one counts.',
        'Take it out of one of the two.',
      ),
    );
}

function preferredNotAllowed(policy: Policy, nameOf: (uuid: string) => string): Finding[] {
  return Object.entries(policy.rules.vms).flatMap(([uuid, { allowedHosts, preferredHosts = [] }]) =>
    preferredHosts
      .filter((host) => allowedHosts?.includes(host) === false)
      .map((host) =>
        warning(
          'policy-preferred-not-allowed',
          nameOf(uuid),
          `${nameOf(uuid)} prefers ${host}, which is not one of its allowed hosts.`,
          'This preference is ignored.',
          'Allow the host, or prefer another one.',
        ),
      ),
  );
}

function groupsTooSmall(policy: Policy): Finding[] {
  return policy.rules.groups.flatMap(({ name, vms }) =>
    new Set(vms).size >= 2
      ? []
      : [
          warning(
            'policy-group-too-small',
            name,
            `The rule "${name}" names fewer than two VMs.`,
            'It has no effect.',
            'Add VMs to it or remove it.',
          ),
        ],
  );
}

/** Finds pairs of VMs that one rule keeps together and another keeps apart. */
function contradictions(policy: Policy, nameOf: (uuid: string) => string): Finding[] {
  const { groups } = policy.rules;
  const togetherRules = groups.filter(({ kind }) => kind === 'keep-together');
  const apartRules = groups.filter(({ kind }) => kind !== 'keep-together');
  return togetherRules.flatMap((together) =>
    apartRules.flatMap((apart) => {
      const togetherWins =
        apart.kind === 'keep-apart-if-possible' && groups.indexOf(together) < groups.indexOf(apart);
      const both = [...new Set(together.vms)].filter((uuid) => apart.vms.includes(uuid)).map(nameOf);
      if (both.length < 2) return [];
      return [
        warning(
          'policy-group-contradiction',
          together.name,
          `"${together.name}" keeps ${both.join(' and ')} together, "${apart.name}" keeps them apart.`,
          `After a failure they start ${togetherWins ? 'together' : 'apart'}.`,
          'Take them out of one of the two rules.',
        ),
      ];
    }),
  );
}
