import { expect, it, onTestFinished } from 'vitest';
import { ChildRunner } from './childRunner.ts';
import { lineByLine } from './lineByLine.ts';

it.each([
  ['works', ''],
  ['fails', 'stdbuf() { return 1; }\n'],
])('passes on the lines of a running tool, and ends it, where stdbuf %s', async (_, before) => {
  // It prints one line, then waits for its input.
  const argv = lineByLine(['cut', '-c1-5', '/proc/version', '-']);
  argv[2] = `${before}${argv[2] ?? ''}`;
  const lines: string[] = [];
  const tool = new ChildRunner().follow(argv, (line) => lines.push(line));
  onTestFinished(() => tool.stop());
  await expect.poll(() => lines).toEqual(['Linux']);
  tool.stop();
  expect(await tool.ended).toEqual({ code: null, stderr: '' });
});
