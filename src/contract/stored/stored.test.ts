import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { NewerError, readStored, replaceStored } from './stored.ts';

const schema = z.object({
  format: z.literal(1),
  mode: z.enum(['a', 'b']).optional(),
  lenient: z.enum(['a', 'other']).catch('other').optional(),
  when: z
    .discriminatedUnion('kind', [
      z.object({ kind: z.literal('now') }),
      z.object({ kind: z.literal('never') }),
    ])
    .optional(),
  inner: z.object({ format: z.literal(1) }).optional(),
  items: z.array(z.object({ id: z.string().optional(), size: z.number() })).optional(),
  byName: z.record(z.string(), z.object({ size: z.number() })).optional(),
});

it.each([
  [{ format: 1, added: 1 }, 'good'],
  [{ format: 2, items: 'anything' }, 'newer'],
  [{ format: 1, inner: { format: 2 }, items: 'anything' }, 'newer'],
  [{ format: 1, mode: 'c' }, 'newer'],
  [{ format: 1, when: { kind: 'later' } }, 'newer'],
  [{ format: 1, mode: 'c', items: 'anything' }, 'damaged'],
  [{ format: 1, mode: 3 }, 'damaged'],
  [{ format: 0 }, 'damaged'],
  [{ format: 'x' }, 'damaged'],
  [null, 'damaged'],
  [undefined, 'damaged'],
])('%j is %s', (json, state) => expect(readStored(json, schema).state).toBe(state));

it('knows a higher format of a document that had none', () => {
  expect(readStored({ format: 2, items: [] }, z.array(z.string())).state).toBe('newer');
  expect(readStored({ format: 2 }, z.object({})).state).toBe('newer');
});

describe('a write', () => {
  const replace = (before: object, next: Omit<z.infer<typeof schema>, 'format'>) =>
    replaceStored({ format: 1, ...before }, schema, { format: 1, ...next }, 'It');

  it('is refused if the document is newer, and replaces a damaged one', () => {
    expect(() => replace({ format: 2 }, {})).toThrow(NewerError);
    expect(replace({ items: 3, added: 1 }, {})).toEqual({ format: 1 });
  });

  it('keeps unknown fields and kinds, but not known fields that were removed', () => {
    const before = { mode: 'a', lenient: 'new', added: { x: 1 } };
    expect(replace(before, { lenient: 'other' })).toEqual({ format: 1, lenient: 'new', added: { x: 1 } });
  });

  it('keeps them with their items, wherever these move', () => {
    const items = [
      { id: 'gone', size: 1, x: 1 },
      { id: 'changed', size: 2, x: 2 },
      { size: 3, x: 3 },
    ];
    const next = [{ size: 3 }, { id: 'new', size: 1 }, { id: 'changed', size: 9 }];
    const byName = { gone: { size: 1, x: 1 }, changed: { size: 2, x: 2 } };
    expect(replace({ items, byName }, { items: next, byName: { changed: { size: 9 } } })).toEqual({
      format: 1,
      items: [
        { size: 3, x: 3 },
        { id: 'new', size: 1 },
        { id: 'changed', size: 9, x: 2 },
      ],
      byName: { changed: { size: 9, x: 2 } },
    });
  });

  it('drops those of another kind', () => {
    const next = { when: { kind: 'never' } } as const;
    expect(replace({ when: { kind: 'now', x: 1 } }, next)).toEqual({ format: 1, ...next });
  });
});
