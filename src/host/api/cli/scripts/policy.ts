import { isDeepStrictEqual } from 'node:util';
import type { Command } from 'commander';
import { refusedInPause } from '../../../../contract/cluster/pause.ts';
import { type Policy, policySchema } from '../../../../contract/cluster/policy.ts';
import { MinimeError } from '../../../../contract/errors.ts';
import { limits } from '../../../../contract/limits.ts';
import { vmUuidSchema } from '../../../../contract/vm/vm.ts';
import { requireConsistent } from '../../../../planner/rules/policyProblems.ts';
import { policyOf, readPolicyInForce } from '../../../cluster/policy/policy.ts';
import { isPaused } from '../../../cluster/run-files/pause.ts';
import { vmwareSettings } from '../../../cluster/vmware-access/settings.ts';
import { configOf, type Host } from '../../../host.ts';
import { answerCommand } from '../../consoles/answerCommand.ts';
import { loginHere } from '../../logChange.ts';
import { adminHere } from '../admin.ts';
import { answer, type HostContext, type JsonFlag, jsonOption } from '../backup/context.ts';
import { hostNames } from './askHost.ts';
import { readVms, theVm } from './findVms.ts';
import { type Ending, type Outcome, withOutcome } from './outcome.ts';
import { hostCalled } from './typedNames.ts';

const remedy = 'Edit the output of "vmcl policy show".';
const editSchema = policySchema.partial();

export function addPolicyCommands(program: Command, context: HostContext): void {
  const { host, terminal } = context;
  const policy = program
    .command('policy')
    .description('the restart order, thresholds, rules and other settings of restarts');
  policy
    .command('show')
    .description('print the policy, as JSON that can be edited')
    .option('--json', 'in one line')
    .action(async (flags: JsonFlag) => {
      await configOf(host);
      const { found, newest } = await readPolicyInForce(host);
      const shown = { ...policyOf(found), revision: newest };
      answer(context, flags, shown, JSON.stringify(shown, null, 2).split('\n'));
    });
  policy
    .command('set')
    .description(
      'replace the parts of the policy that the JSON on standard input has; VMs may be given by name',
    )
    .option(...jsonOption)
    .action((flags: JsonFlag) =>
      withOutcome(context, flags, async (outcome) => {
        // It is loaded on demand, since the agent and the other commands do without its parser.
        const { readInput, readTypedJson } = await import('../typedJson.ts');
        const read = readTypedJson(await readInput(terminal.input, limits.policyInput, remedy), editSchema);
        if ('problem' in read) throw noPolicy(read.problem);
        const parts = Object.entries(read.value).filter(([, part]) => part !== undefined);
        return await apply(host, Object.fromEntries(parts), outcome);
      }),
    );
}

async function apply(host: Host, edit: Partial<Policy>, outcome: Outcome): Promise<Ending> {
  await configOf(host);
  if (await isPaused(host)) throw new MinimeError(refusedInPause);
  // The hosts that have quorum would drop the change when they meet this one again.
  if (!(await host.engine.state()).quorate) throw noQuorum();
  const { found, newest, problems } = await readPolicyInForce(host);
  const current = { ...policyOf(found), revision: newest };
  const site = await readVms(host);
  const hosts = [
    ...(await hostNames(host)),
    ...(await vmwareSettings.read(host.engine)).hosts.map(({ name }) => name),
  ];
  // A VM or a host that is gone may stay in the policy, or its own output could not be set again.
  const known = new Set<string>();
  const note = (name: string): string => {
    known.add(name);
    return name;
  };
  withNames(current, note, note);
  const wanted = withNames(
    { ...current, ...edit },
    (vm) => (known.has(vm) && vmUuidSchema.safeParse(vm).success ? vm : theVm(vm, site).uuid),
    (name) => (known.has(name) ? name : hostCalled(name, hosts)),
  );
  outcome.revision = newest;
  if (problems.length === 0 && isDeepStrictEqual({ ...wanted, revision: newest }, current))
    return { lines: [`The policy is like that already (revision ${newest}).`] };
  requireConsistent(wanted, (uuid) => site.vms.find((vm) => vm.uuid === uuid)?.name ?? uuid);
  await answerCommand(host, await loginHere(host), 'policy.set', {
    policy: wanted,
    editedBy: await adminHere(host),
    knowsHungRules: true,
  });
  outcome.changed = true;
  outcome.revision = newest + 1;
  return { lines: [`The policy was changed (revision ${newest + 1}).`] };
}

/** Replaces each VM and each host that a policy names. Pure. */
function withNames(policy: Policy, vmOf: (vm: string) => string, hostOf: (name: string) => string): Policy {
  const { tiers, thresholds, rules } = policy;
  const ofVms = Object.entries(rules.vms).map(([vm, rule]) => [
    vmOf(vm),
    {
      ...rule,
      ...(rule.allowedHosts && { allowedHosts: rule.allowedHosts.map(hostOf) }),
      ...(rule.preferredHosts && { preferredHosts: rule.preferredHosts.map(hostOf) }),
    },
  ]);
  const ofHosts = Object.entries(thresholds.hosts).map(([name, own]) => [hostOf(name), own]);
  for (const entries of [ofVms, ofHosts])
    if (new Set(entries.map(([key]) => key)).size < entries.length)
      throw noPolicy('It has two entries for one VM or host.');
  return {
    ...policy,
    tiers: tiers.map((tier) => ({ ...tier, vms: tier.vms.map(vmOf) })),
    thresholds: { ...thresholds, hosts: Object.fromEntries(ofHosts) },
    rules: {
      ...rules,
      vms: Object.fromEntries(ofVms),
      groups: rules.groups.map((group) => ({ ...group, vms: group.vms.map(vmOf) })),
    },
  };
}

const noPolicy = (cause: string): MinimeError =>
  new MinimeError({
    kind: 'invalid-input',
    message: 'This is no policy. Nothing was changed.',
    cause,
    remedy,
  });

const noQuorum = (): MinimeError =>
  new MinimeError({
    kind: 'unreachable',
    message: 'This host has no quorum, so the policy was not changed.',
    remedy: 'Run the command on a host of the part of the cluster that has quorum.',
  });
