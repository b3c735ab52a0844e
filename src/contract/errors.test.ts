import { describe, expect, test } from 'vitest';
import { MinimeError, toErrorInfo } from './errors.ts';

describe('converts anything thrown into an ErrorInfo', () => {
  test('keeps a MinimeError, and adds the host if it has none', () => {
    const error = new MinimeError({ kind: 'storage', message: 'Full.' });
    expect(toErrorInfo(error)).toEqual({ kind: 'storage', message: 'Full.' });
    expect(toErrorInfo(error, { host: 'n1' }).host).toBe('n1');
    const named = new MinimeError({ kind: 'storage', message: 'Full.', host: 'n2' });
    expect(toErrorInfo(named, { host: 'n1' }).host).toBe('n2');
  });

  test('reports an aborted signal as cancelled', () => {
    const abort = new AbortController();
    abort.abort();
    expect(toErrorInfo(abort.signal.reason)).toMatchObject({ kind: 'cancelled' });
  });

  test('does not report a disk error as a defect', () => {
    const full = Object.assign(new Error('ENOSPC: no space left on device, write'), { code: 'ENOSPC' });
    expect(toErrorInfo(full)).toMatchObject({
      kind: 'storage',
      message: 'A disk reported an error: ENOSPC: no space left on device, write.',
    });
  });

  test('reports anything else as a defect instead of hiding it', () => {
    expect(toErrorInfo(new TypeError('x is undefined'))).toMatchObject({
      kind: 'internal',
      message: expect.stringContaining('x is undefined'),
      details: expect.stringContaining('errors.test.ts'),
    });
    for (const thrown of ['text', undefined, null, 7]) {
      expect(toErrorInfo(thrown)).toMatchObject({
        kind: 'internal',
        message: expect.stringContaining(String(thrown)),
      });
    }
  });
});
