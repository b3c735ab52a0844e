import { type VaultRetention } from '../../contract/backups/vault.ts';

/** The least that an access key needs, as a policy of IAM. With a retention, it is for copying. */
export function bucketPolicy(address: string, use: VaultRetention | 'reading' | 'watching'): string {
  const [bucket, ...folders] = address.split('/').slice(3).filter(Boolean);
  const arn = `arn:aws:s3:::${bucket ?? 'BUCKET'}`;
  const objects = [arn, ...folders, '*'].join('/');
  const retention = typeof use === 'string' ? undefined : use;
  const reading = use === 'watching' ? [] : ['GetObject', 'GetObjectVersion'];
  const writing = ['PutObject', 'PutObjectRetention', 'DeleteObject', 'DeleteObjectVersion'];
  const statement = (effect: string, resource: string, actions: string[]): object => ({
    Effect: effect,
    Action: actions.map((action) => `s3:${action}`),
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
  // An intruder could otherwise lock rubbish for years. Dates are rounded up by ten days at most.
  if (retention !== undefined)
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
