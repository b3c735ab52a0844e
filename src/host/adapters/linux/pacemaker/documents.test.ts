import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseConfiguration } from './configuration.ts';
import { documentPath, documentsPath, documentXml, encode } from './documents.ts';

const documentsIn = (...sets: string[]): ReadonlyMap<string, string> =>
  parseConfiguration(`<configuration><crm_config>${sets.join('')}</crm_config></configuration>`).documents;

describe('documents in the CIB', () => {
  it('survive any content', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'grapheme' }), (text) => {
        expect(encode(text)).toMatch(/^[ -~]*$/);
        expect(documentsIn(documentXml('policy-1', text)).get('policy-1')).toBe(text);
      }),
    );
  });

  it('are stored in characters that Pacemaker does not change', () => {
    expect(encode('{"a":"Müller & <Söhne>"}\n')).toBe('{%22a%22:%22M%C3%BCller %26 %3CS%C3%B6hne%3E%22}%0A');
  });

  it('are distinguished from other properties', () => {
    const others =
      '<cluster_property_set id="cib-bootstrap-options"><nvpair id="x" name="y" value="z"/></cluster_property_set>';
    expect([...documentsIn(others, documentXml('policy-7', 'seven'))]).toEqual([['policy-7', 'seven']]);
  });

  it('are removed by an XPath that no content can break out of', () => {
    expect(documentPath('failover-lock', `']|//*['`)).toBe(
      "//crm_config/cluster_property_set[@id='minime-document-failover-lock'][nvpair[@value='%27]|//*[%27']]",
    );
    expect(() => documentPath("x']")).toThrow(RangeError);
    expect(documentsPath('question-1')).toBe(
      "//crm_config/cluster_property_set[starts-with(@id,'minime-document-question-1')]",
    );
    // It would match every document.
    expect(() => documentsPath('')).toThrow(RangeError);
  });

  it('must leave Pacemaker space for its own data', () => {
    expect(() => documentXml('policy-1', 'x'.repeat(200_001))).toThrow('too big');
  });
});
