import { expect, it, onTestFinished, vi } from 'vitest';
import { DirectIo } from '../directIo.ts';
import { OutputFile } from './outputFile.ts';

const data = Buffer.alloc(1);
const spans = Array.from({ length: 600 }, (_, position) => ({ at: 0, length: 1, position }));
const write = async () => ({ bytesWritten: 1 });

it('the error of an early flush is kept, since the kernel reports it only once', async () => {
  const lost = new Error('EIO');
  const file = new OutputFile({ write, datasync: () => Promise.reject(lost), sync: async () => undefined });
  await file.write(data, spans);
  await expect(file.flush()).rejects.toBe(lost);
  await expect(file.write(data, spans)).rejects.toBe(lost);
});

it('a file is closed only after its writes, and takes no more', async () => {
  const counted = vi.fn<typeof write>(write);
  let writesAtClose = 0;
  const file = new OutputFile({
    write: counted,
    close: async () => void (writesAtClose = counted.mock.calls.length),
  });
  await Promise.all([file.write(data, spans.slice(0, 100)), file.close()]);
  expect(writesAtClose).toBe(100);
  await expect(file.write(data, spans)).rejects.toThrow('closed');
});

it('what was written past the page cache is flushed along the way too', async () => {
  const direct = vi.spyOn(DirectIo.prototype, 'attempt').mockResolvedValue(true);
  onTestFinished(() => direct.mockRestore());
  const datasync = vi.fn<() => Promise<void>>(async () => undefined);
  const [file, job] = [new OutputFile({ datasync }), Buffer.from(new SharedArrayBuffer(4 * 2 ** 20))];
  for (let count = 0; count < 64; count++)
    await file.write(job, [{ at: 0, length: job.length, position: 0 }]);
  expect(datasync).toHaveBeenCalledTimes(2);
});
