import { expect, test, vi } from 'vitest';
import { pretendPlatform } from '../../test/support/platform.ts';
import { logStream } from './logStream.ts';

test("a terminal of Windows gets the log through Node's own stream", () => {
  pretendPlatform('win32');
  const terminal = { isTTY: true, write: vi.fn<(line: string) => void>(), on: () => undefined };
  logStream(terminal).write('Jürg\n');
  expect(terminal.write).toHaveBeenCalledWith('Jürg\n');
});
