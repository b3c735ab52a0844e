import { join } from 'node:path';
import { initialPolicy, type Policy, policySchema } from '../../../contract/cluster/policy.ts';
import { toErrorInfo } from '../../../contract/errors.ts';
import type { Finding } from '../../../contract/finding.ts';
import type { NewerError } from '../../../contract/stored/stored.ts';
import type { Host } from '../../host.ts';
import { mkdir, readFile } from '../../util/files.ts';
import { readIfExists } from '../../util/filesIfThere.ts';
import { newerFile, writeStored } from '../../util/storedFile.ts';
import { policyOf, readPolicyInForce } from './policy.ts';

const pathOf = (host: Host): string => join(host.paths.state, 'policy.json');

/**
 * The policy that a failover follows. Never rejects: if the policy of the cluster cannot be read, this is the
 * one that this host read last, or else the initial one, and `problems` says so.
 */
export async function policyForFailover(host: Host): Promise<{ policy: Policy; problems: Finding[] }> {
  try {
    const { found, problems } = await readPolicyInForce(host);
    const policy = policyOf(found);
    await keep(host, policy);
    return { policy, problems };
  } catch (error) {
    const { message } = toErrorInfo(error);
    const kept = await lastKept(host);
    return {
      policy: kept ?? initialPolicy,
      problems: [
        {
          id: 'policy-not-read',
          severity: 'warning',
          title: 'The policy of the cluster could not be read.',
          cause: `${message} ${kept === undefined ? 'The initial policy counts.' : 'What this host last read counts.'}`,
          remedy: 'Look at the cluster engine on this host.',
        },
      ],
    };
  }
}

async function keep(host: Host, policy: Policy): Promise<void> {
  const text = `${JSON.stringify(policy)}\n`;
  try {
    if ((await readIfExists(pathOf(host)).catch(() => undefined)) === text) return;
    await mkdir(host.paths.state, { recursive: true, mode: 0o755 });
    await writeStored(pathOf(host), policySchema, policy);
  } catch (error) {
    host.log.warn({ error }, 'cannot save a copy of the policy');
  }
}

async function lastKept(host: Host): Promise<Policy | undefined> {
  try {
    return policySchema.safeParse(JSON.parse(await readFile(pathOf(host), 'utf8'))).data;
  } catch {
    // There is no usable copy to fall back on.
    return undefined;
  }
}

export const newerCachedPolicy = (host: Host): Promise<NewerError | undefined> =>
  newerFile(pathOf(host), policySchema);
