import { expect, it } from 'vitest';
import { Collector } from './collector.ts';
import { StartFilter } from './startFilter.ts';

function collect(chunks: readonly Buffer[]) {
  const lines: string[] = [];
  const collector = new Collector(new StartFilter('start'), 64 * 1024 * 1024, (line) => lines.push(line));
  for (const chunk of [Buffer.from('noise\nstart\n'), ...chunks]) collector.push(chunk);
  collector.finish();
  return { lines, size: collector.bytes().length };
}

it('reports each line once, however the output is cut into chunks', () => {
  const text = Buffer.from('first\r\nsecönd\n\nlast');
  const bytes = [...text].map((byte) => Buffer.of(byte));
  for (const chunks of [[text], bytes]) {
    expect(collect(chunks)).toEqual({ lines: ['first', 'secönd', '', 'last'], size: text.length });
  }
});

it('takes little time for output without line ends, with which a host could stop the console', () => {
  const chunk = Buffer.alloc(32 * 1024, 'x');
  const before = process.cpuUsage();
  const { lines } = collect(Array.from({ length: 256 }, () => chunk));
  // Time on the processor, in microseconds: other programs may use it meanwhile.
  const { user, system } = process.cpuUsage(before);
  expect(user + system).toBeLessThan(3_000_000);
  expect(lines.map((line) => line.length)).toEqual([256 * chunk.length]);
});
