import { expect, test } from 'vitest';
import { hostPaths } from '../../../src/contract/hostPaths.ts';
import { readHostResources } from './hostFiles.ts';

test('several missing installation files cause one error and no unhandled rejection', async () => {
  // An unhandled rejection would fail the whole test run.
  await expect(readHostResources('/nonexistent', '/nonexistent/vmcl.cjs', '1.0.0')).rejects.toMatchObject({
    code: 'ENOENT',
  });
});

test('a host gets the program last, so an interrupted update leaves it with its old version', async () => {
  const { files } = await readHostResources('resources/host', 'package.json', '1.0.0');
  expect(files.findIndex(({ path }) => path === hostPaths.program)).toBe(files.length - 1);
});
