import { expect, it } from 'vitest';
import type { Runner } from '../../../../ports/runner.ts';
import { Virsh } from '../virsh.ts';
import { noteDamage } from './damageNote.ts';
import { parseDomain } from './domainXml.ts';

const uuid = 'aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa';

it('what is wrong with the data of a VM is part of its definition, beside what other programs note there', async () => {
  let asked: readonly string[] = [];
  const run: Runner['run'] = async (argv) => {
    asked = argv.slice(3);
    return { code: 0, stdout: '', stderr: '' };
  };
  await noteDamage(new Virsh({ run } as Runner), uuid, 'vda: 64 KiB\nat <5> & "6"');
  const element = '<damage>vda: 64 KiB at &lt;5&gt; &amp; &quot;6&quot;</damage>';
  expect(asked).toEqual([
    ...['metadata', uuid, 'urn:minime:vm', '--config', '--key', 'minime', '--set', element],
  ]);
  // As libvirt returns it.
  const own = element.replaceAll('damage>', 'minime:damage>').replace('damage>', 'damage xmlns:minime="x">');
  const others = '<libosinfo:libosinfo xmlns:libosinfo="y"><libosinfo:os id="z"/></libosinfo:libosinfo>';
  const xml = (metadata: string) =>
    `<domain><name>web</name><uuid>${uuid}</uuid><metadata>${metadata}</metadata></domain>`;
  expect(parseDomain(xml(`${others}\n${own}`)).damage).toBe('vda: 64 KiB at <5> & "6"');
  expect(parseDomain(xml(others)).damage).toBeUndefined();
});
