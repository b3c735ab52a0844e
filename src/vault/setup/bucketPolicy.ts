import { typedBucketAddress } from '../../contract/backups/bucketAddress.ts';
import { type VaultRetention } from '../../contract/backups/vault.ts';
import { type Provider, providerAt } from './providers.ts';

export type KeyUse = VaultRetention | 'reading' | 'watching';

/** The least that an access key needs, as a policy of IAM. With a retention, it is for copying. */
export function bucketPolicy(
  address: string,
  use: KeyUse,
  isCapped = true,
  provider: Provider | undefined = providerAt(address),
): string {
  const [bucket, ...folders] = typedBucketAddress(address).split('/').slice(3).filter(Boolean);
  const arn = `arn:aws:s3:::${bucket ?? 'BUCKET'}`;
  const objects = [arn, ...folders, '*'].join('/');
  const retention = typeof use === 'string' ? undefined : use;
  const reading = use === 'watching' ? [] : ['GetObject', 'GetObjectVersion'];
  const writing = ['PutObject', 'PutObjectRetention', 'DeleteObject', 'DeleteObjectVersion'];
  const statement = (effect: string, resource: string, actions: string[]): object => ({
    Effect: effect,
    Action: actions
      .filter((action) => provider?.lacks?.includes(action) !== true)
      .map((action) => `s3:${action}`),
    Resource: resource,
  });
  const statements = [
    statement('Allow', arn, ['ListBucket', 'ListBucketVersions']),
    statement('Allow', objects, [
      'GetObjectRetention',
      ...reading,
      ...(retention === undefined ? [] : writing),
    ]),
  ];
  // These plain lists tell which objects a copy needs, and nothing of its content.
  if (use === 'watching')
    statements.push(
      statement('Allow', [arn, ...folders, 'data/*/needs.*'].join('/'), ['GetObject', 'GetObjectVersion']),
    );
  // An intruder could otherwise lock rubbish for years. Dates are rounded up by ten days at most.
  if (retention !== undefined && isCapped && provider?.policy !== 'uncapped')
    statements.push({
      ...statement('Deny', objects, ['PutObjectRetention']),
      Condition: {
        NumericGreaterThan: {
          's3:object-lock-remaining-retention-days': String(
            Math.max(retention.days, 31 * retention.months) + 12,
          ),
        },
      },
    });
  return JSON.stringify({ Version: '2012-10-17', Statement: statements }, null, 2);
}
