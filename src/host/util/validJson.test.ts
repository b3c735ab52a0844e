import { expect, it, vi } from 'vitest';
import { z } from 'zod';
import { validJson } from './validJson.ts';

it('validates a text once, and gives each caller a result that it may change', () => {
  const check = vi.fn<() => boolean>(() => true);
  const schema = z.object({ vms: z.array(z.object({ name: z.string() })) }).refine(check);
  for (let read = 0; read < 3; read++) {
    const found = validJson('{"vms":[{"name":"web"}]}', schema);
    expect(found).toEqual({ vms: [{ name: 'web' }] });
    for (const vm of found?.vms ?? []) vm.name = 'changed';
  }
  expect(check).toHaveBeenCalledOnce();
});

it('does not take the result of another text or another schema', () => {
  const schema = z.number();
  const results = ['1', '2', '"1"', '{', '1', '"1"'].map((text) => validJson(text, schema));
  expect(results).toEqual([1, 2, undefined, undefined, 1, undefined]);
  expect(validJson('1', z.string())).toBeUndefined();
});

it.each([
  ['a long text', `"${'x'.repeat(20_000)}"`, 0],
  ['a deeply nested value', `${'['.repeat(8000)}${']'.repeat(8000)}`, 0],
  ['a text after many others', '[]', 8],
])('does not remember %s', (_what, text, others) => {
  const check = vi.fn<() => boolean>(() => true);
  const schema = z.unknown().refine(check);
  validJson(text, schema);
  for (let other = 0; other < others; other++) validJson(`${other}`, schema);
  expect(typeof validJson(text, schema)).not.toBe('undefined');
  expect(check.mock.calls.length).toBe(others + 2);
});
