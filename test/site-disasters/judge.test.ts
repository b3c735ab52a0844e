import { expect, it } from 'vitest';
import { uuidOf } from '../../src/embedded/description.ts';
import { VmwareSite } from '../../src/embedded/testing/vmwareSite.ts';
import { parseSequence, shrink, textOf } from './case/sequence.ts';
import { describeSite } from './case/traits.ts';
import { refusal } from './judge/admin.ts';
import { Judge } from './judge/judge.ts';
import { Scene } from './judge/scene.ts';
import { overused, type Rule } from './judge/verdict.ts';
import { Players } from './run/players.ts';

const addTwin = ({ esxi }: VmwareSite): void =>
  esxi.add({
    vms: [{ name: 'web', host: 'e2', datastore: 'local-e2', uuid: uuidOf('web'), running: false }],
  });

/** What a faulty Minime might do, done here behind its back. */
const misdeeds: [Rule, (site: VmwareSite, judge: Judge) => unknown][] = [
  [
    'runs-twice',
    (site) => {
      addTwin(site);
      site.esxi.startVm('web', 'e2');
    },
  ],
  [
    'outdated-start',
    (site) => {
      site.esxi.shutDownVm('web');
      addTwin(site);
      site.esxi.startVm('web', 'e2');
    },
  ],
  [
    'good-copy-removed',
    (site) => {
      site.esxi.shutDownVm('web');
      site.esxi.host('e1').vms.clear();
      addTwin(site);
    },
  ],
  ['down-although-it-could-run', (site) => site.esxi.shutDownVm('web')],
  [
    'down-although-it-could-run',
    (site) => {
      site.esxi.shutDownVm('web');
      site.letters.push({ at: site.clock.elapsed(), subject: 'A VM is down.', text: 'It is web.' });
    },
  ],
  [
    'down-in-silence',
    (site, judge) => {
      judge.guestsEnd('e1');
      site.esxi.shutDownVm('web');
    },
  ],
  [
    'outdated-start',
    // One excused start of an old copy does not excuse the next.
    (site, judge) => {
      judge.vm('web').strays.forkedAt = 0;
      judge.vm('web').strays.announced.add('e2');
      site.esxi.shutDownVm('web');
      addTwin(site);
      site.esxi.startVm('web', 'e2');
    },
  ],
  [
    'done-without-effect',
    (_, judge) =>
      judge.follow({ action: 'migrate', isSafe: true, hasWorked: () => false }, 'migrate', Promise.resolve()),
  ],
  ['needless-fencing', (_, judge) => judge.noticeFencing('e1')],
  ['never-ends', (_, judge) => judge.orders.add({ action: 'restore', isSafe: false })],
  [
    'safe-order-refused',
    (_, judge) => judge.follow({ action: 'start', isSafe: true }, 'start', Promise.reject(refusal('No.'))),
  ],
];

it.each(misdeeds)('the judge finds %s', async (rule, misdeed) => {
  const traits = ['esxi', 'single'];
  await VmwareSite.run(describeSite(traits), async (site) => {
    const judge = new Judge(new Scene(site, traits));
    judge.vm('web').write();
    expect(judge.objection(true)).toBeUndefined();
    await misdeed(site, judge);
    await site.wait(10);
    judge.noticeStarts();
    await judge.admin.readProblems();
    expect((judge.verdict.failure ?? judge.objection(true))?.rule).toBe(rule);
  });
});

it('objects to an excuse whose share has grown', () => {
  expect(overused({ 'in-memory-only': 1 }, 1000)).toEqual([]);
  expect(overused({ 'in-memory-only': 50 }, 1000)).toEqual(['in-memory-only']);
});

it('shrinks a sequence to what makes it fail', async () => {
  const sequence = parseSequence('local db; 1s sync n1; 3e kill n3; 70s sync n2; 0s boot n3');
  const smallest = await shrink(sequence, async (each) => /local.*kill.*70s.*boot/.test(textOf(each)));
  expect(textOf(smallest)).toBe('local; 3e kill n3; 70s boot n3');
});

it('replays a case exactly from its printed sequence, also after another case', async () => {
  const players = await Players.start();
  try {
    const drawn = await players.play({ seed: 1, number: 1 });
    expect(drawn.log.length).toBeGreaterThan(drawn.sequence.steps.length);
    await players.play({ seed: 1, number: 2 });
    expect(await players.play(parseSequence(textOf(drawn.sequence)))).toEqual(drawn);
  } finally {
    await players.close();
  }
});
