import { expect, it } from 'vitest';
import { parseElements, writeElements } from './elements.ts';

const restored = (metadata: string): string =>
  writeElements(parseElements(`<domain><metadata>${metadata}</metadata></domain>`)).slice(18, -20);

it.each([
  ['<a owner="M&#xFC;ller">&#252;</a>', '<a owner="Müller">ü</a>'],
  ['<a><![CDATA[<&#65;>]]></a>', '<a>&lt;&amp;#65;&gt;</a>'],
  ['<constructor/><prototype />', '<constructor></constructor><prototype></prototype>'],
])('a restore keeps the meaning of %s', (given, expected) => {
  expect(restored(given)).toBe(expected);
});

it.each([
  ['line breaks in an attribute', '<a b="1&#10;2&#13;&#9;" c="true" d="007">&amp;#xFC;</a>'],
  [
    'reserved names',
    '<toString constructor="1" __proto__="2" valueOf="3"><prototype>x</prototype></toString>',
  ],
  ['a comment', '<a><!-- R&D <b> --></a>'],
  ['250 levels', `${'<a>'.repeat(250)}${'</a>'.repeat(250)}`],
])('a restore leaves metadata with %s as it is', (_what, metadata) => {
  expect(restored(metadata)).toBe(metadata);
});
