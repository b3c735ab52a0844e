import { describe, expect, it } from 'vitest';
import { limits } from '../contract/limits.ts';
import { attribute, child, parseXml, text, writeXml } from './xml.ts';

const nested = (levels: number): string =>
  `<domain>${'<a>'.repeat(levels - 1)}${'</a>'.repeat(levels - 1)}</domain>`;
const rewritten = (xml: string): string => writeXml(parseXml(xml, 'domain'));

describe('XML of another program', () => {
  it('has its character references decoded, once', () => {
    const domain = parseXml(
      '<domain a="M&#xFC;ller&#10;"><b>&#128512; &amp;#65; &amp;lt;</b></domain>',
      'domain',
    );
    expect(attribute(domain, 'a')).toBe('Müller\n');
    expect(text(child(domain, 'b'))).toBe('😀 &#65; &lt;');
  });

  it.each(['prototype', 'constructor', '__proto__', 'toString', 'valueOf', 'hasOwnProperty'])(
    'may have an element called %s',
    (name) => {
      const xml = `<domain><${name} ${name}="1"><${name}/></${name}></domain>`;
      expect(rewritten(xml)).toBe(xml);
    },
  );

  it('is written back with the same values', () => {
    const xml = '<domain a="true" b="1&#10;2&#9;&amp;&quot;"><c>x&#13;&lt;</c></domain>';
    expect(rewritten(xml)).toBe(xml);
  });

  it('keeps its order, its comments and the meaning of CDATA', () => {
    const xml = '<domain><a/><!-- R&D <b> --><b>007</b><a/></domain>';
    expect(rewritten(xml)).toBe(xml);
    expect(rewritten('<domain><![CDATA[<&#65;>]]></domain>')).toBe('<domain>&lt;&amp;#65;&gt;</domain>');
  });

  it('may be as deep as libvirt allows, and is refused past the limit with that reason', () => {
    expect(rewritten(nested(limits.xmlDepth.value))).toContain('<a/>');
    for (const levels of [limits.xmlDepth.value + 1, 100_000])
      expect(() => parseXml(nested(levels), 'domain')).toThrow('more than 300 levels');
  });

  it('cannot declare entities that multiply', () => {
    const domain = parseXml('<!DOCTYPE domain [<!ENTITY a "aaaa">]><domain>&a;</domain>', 'domain');
    expect(text(domain)).toBe('&a;');
  });
});
