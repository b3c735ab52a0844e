import { notificationKinds } from '../../src/contract/cluster/notifications.ts';
import { initialPolicy } from '../../src/contract/cluster/policy.ts';
import { commentsOf } from './comments.ts';
import { describedSchemas } from './describedSchemas.ts';
import { fieldTable, type Linked } from './fieldTable.ts';
import { code, page, table } from './markdown.ts';

const notation =
  'In the name of a field, `[]` stands for each element of a list, and `*` for each key of a map. Unless a field says otherwise, times are Unix milliseconds and sizes are bytes.';

export async function formatPages(): Promise<Record<string, string>> {
  const { formats } = await describedSchemas();
  const sections = Object.entries(formats.sections);
  const linked: Linked = [
    [formats.backupSettings, '[backup settings](settings.md#backup-settings)'],
    [formats.policy, '[policy](settings.md#policy)'],
    [formats.finding, '[finding](status.md#finding)'],
    [formats.error, '[error](status.md#error)'],
    ...sections.map(([name, schema]) => [schema, `[${name}](#${name.toLowerCase()})`] as const),
  ];
  const fields = (schema: Parameters<typeof fieldTable>[0]): string => fieldTable(schema, linked);
  const meaningOf = commentsOf('src/contract/cluster/notifications.ts');
  return {
    'settings.md': page(
      'Settings',
      notation,
      '## Backup settings',
      'The jobs and repositories of a cluster, which the screen *Backups* edits. `vmcl backup settings --json` prints them, and `--set` reads them back.',
      fields(formats.backupSettings),
      '## Policy',
      'What the screen *Priorities* edits. `vmcl status --json` shows it as `sections.policy.policy`.',
      fields(formats.policy),
      'Until an admin edits it, the policy is:',
      `\`\`\`json\n${JSON.stringify(initialPolicy, null, 2)}\n\`\`\``,
      '## host.json',
      'Deployment writes `/etc/minime/host.json` on each host. Change it by deploying again.',
      fields(formats.hostConfig),
    ),
    'webhook.md': page(
      'Webhook',
      'Unless you choose [another service](../guide/notifications.md#webhook), hosts post each [notification](../history.md#notifications) as one JSON object.',
      notation,
      fields(formats.webhook),
      '## Kinds',
      table(
        ['kind', 'meaning'],
        notificationKinds.map((kind) => [code(kind), meaningOf(kind)]),
      ),
    ),
    'status.md': page(
      'vmcl status --json',
      'The state of one host, and of the cluster as that host sees it.',
      notation,
      fields(formats.status),
      ...sections.flatMap(([name, schema]) => [`## ${name}`, fields(schema)]),
      ...['## Finding', fields(formats.finding), '## Error', fields(formats.error)],
    ),
    'manifest.md': page(
      'The manifest of a restore point',
      'The fields of `manifest.json` in each [restore point](../backup-format.md#the-repository).',
      notation,
      fields(formats.manifest),
    ),
  };
}
