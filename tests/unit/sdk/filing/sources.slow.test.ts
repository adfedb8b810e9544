/** Charts whose sources use the same ids, or placeholders for names. */
import { describe, expect, it } from 'vitest';
import { releasedClient, releasedClientOf } from '../../../support/released-programs.ts';
import { allergy, bundle, everyWord, found, now, openScene, potassium } from '../withholding/scene.ts';
import { binary, drug, firstScreen, letter, LONG_AGO, openFilingScene, prescription } from './scene.ts';

const file = (name: string, ...resources: object[]) => new File([JSON.stringify(resources)], name);
const psychiatry = () => [{ ...binary('secret'), id: '12' }, letter('12', LONG_AGO)];
const knee = (url: string) => ({
  resourceType: 'DiagnosticReport',
  status: 'final',
  category: [{ coding: [{ code: 'RAD' }] }],
  code: { text: 'zqknee' },
  effectiveDateTime: now(),
  presentedForm: [{ url }],
});

describe.each(
  Object.entries({
    "a viewer's link": () => [file('a.json', ...psychiatry(), knee('https://pacs.example/study/12'))],
    "another file's Binary": () => [file('a.json', ...psychiatry()), file('b.json', knee('Binary/12'))],
  }),
)('a letter with the id of %s', (_, files) => {
  it('stays out of an imaging share', async () => {
    using scene = await openScene();
    const { shared } = await scene.share('imaging');
    for (const one of files()) await scene.own.import(one);
    await scene.own.keyInformation();
    expect(await everyWord(shared)).toBe('zqknee');
  });

  it('is taken out of a running share whenever 0.6.0 has put it in', async () => {
    using scene = await openScene();
    const { world, patient } = scene;
    const { grant } = await scene.share('imaging');
    const released = async () => (await releasedClient('0.6.0', world, 'alice')).chart({ patient });
    const readAfterUpkeepOf = async (chart) => {
      await chart.keyInformation();
      return await everyWord((await world.fresh('bob')).chart({ grant }));
    };
    for (const one of files()) await (await released()).import(one);
    for (let round = 0; round < 2; round += 1) {
      expect(await readAfterUpkeepOf(await released())).toBe('zqknee zqsecret');
      expect(await readAfterUpkeepOf((await world.fresh('pat')).chart())).toBe('zqknee');
    }
    expect(await everyWord((await scene.share('document')).shared)).toBe('zqsecret');
    await scene.own.withhold((await scene.own.search({ type: 'DocumentReference' })).entries[0]!);
    expect(await readAfterUpkeepOf(await released())).toBe('zqknee');
  });
});

it.each([true, false])(
  "shares an earlier file's drug only if the later file repeats it: %s",
  async (repeats) => {
    using scene = await openFilingScene();
    const warfarin = { ...drug('warfarin'), id: '1' };
    await scene.own.import(file('a.json', warfarin, prescription('1', 'completed', LONG_AGO)));
    await scene.own.import(
      file('b.json', prescription('1', 'active', now()), ...(repeats ? [warfarin] : [])),
    );
    const { sections } = await scene.own.keyInformation();
    expect(JSON.stringify(sections).includes('unclear link')).toBe(!repeats);
    expect(await firstScreen(await scene.give())).toBe(repeats ? 'zqwarfarin' : '');
  },
);

it('finds and exports no superseded result by a category that its correction has left', async () => {
  using scene = await openScene();
  const version = (versionId: string, code: string) =>
    bundle(
      potassium({
        id: 'k',
        meta: { versionId },
        category: [{ coding: [{ code }] }],
        code: { text: 'zqtest' },
      }),
    );
  await scene.own.import(version('2', 'vital-signs'));
  await scene.own.import(version('1', 'laboratory'));
  const exported = await scene.own.export({ categories: ['laboratory'] });
  const lines = await Array.fromAsync(exported.standaloneEntries());
  expect(lines.map(({ bytes }) => new TextDecoder().decode(bytes)).join()).not.toContain('zqtest');
  expect(await found(scene.own, { categories: ['laboratory'] })).toEqual({ words: '', complete: true });
});

it('writes nothing for a summary of 0.6.0 that is right', async () => {
  using scene = await openScene();
  const { world, patient } = scene;
  const released = await releasedClient('0.6.0', world, 'pat');
  await released.emergencies.allow(patient);
  await released.chart().create(allergy('Latex'));
  const client = await world.fresh('pat');
  const summaries = async () => (await client.chart().search({ type: 'Bundle' })).entries;
  const before = await summaries();
  await client.emergencies.refresh(patient);
  expect(before).toHaveLength(1);
  expect(await summaries()).toEqual(before);
});

it('adds an allergy with a placeholder once to a summary of 0.6.0', async () => {
  using scene = await openScene();
  const { world, own } = scene;
  const first = await releasedClient('0.6.0', world, 'pat');
  await first.emergencies.allow(scene.patient);
  const released = async () => (await releasedClient('0.6.0', world, 'pat')).chart();
  const text = { status: 'additional', div: '<div>zqpenicillin</div>' };
  await (
    await released()
  ).import(bundle({ resourceType: 'AllergyIntolerance', id: 'a', text, code: { text: 'Unknown' } }));
  expect(await firstScreen(own)).toBe('zqpenicillin');
  expect((await found(own, { type: 'AllergyIntolerance', text: 'zqpenicillin', fullText: true })).words).toBe(
    'zqpenicillin',
  );
  const summaries = async () => (await own.search({ type: 'Bundle' })).entries;
  const [summary] = await summaries();
  expect(JSON.stringify(summary?.resource.entry[0])).toContain('zqpenicillin');
  await (await released()).keyInformation();
  expect(await summaries()).toEqual([summary]);
});

it("keeps a prescription apart from another source's drug in an export without origins", async () => {
  using scene = await openScene();
  using next = await openScene();
  const medicationReference = { reference: 'Medication/1', display: 'zqmetformin' };
  await scene.own.import(file('a.json', { ...drug('warfarin'), id: '1' }));
  await scene.own.import(file('b.json', { ...prescription('1', 'active', now()), medicationReference }));
  const lines = await Array.fromAsync((await scene.own.export()).standaloneEntries());
  await next.own.import(
    new File(
      lines.flatMap(({ bytes }) => [bytes, '\n']),
      'record.ndjson',
    ),
  );
  expect(await firstScreen(next.own)).toBe('zqmetformin');
});

it.each([
  ['an earlier file that uses it', 'zqknee', () => ({ a: psychiatry(), b: [knee('Binary/12')] })],
  ['a later file that uses it', 'zqknee', () => ({ a: [knee('Binary/12')], b: psychiatry() })],
  ['a file of its own', 'zqknee zqsecret', () => ({ a: [knee('Binary/12')], b: psychiatry().slice(0, 1) })],
  ['another page', 'zqknee zqsecret', () => ({ page1: psychiatry(), page2: [knee('Binary/12')] })],
])('with a Binary in %s, a folder shares %s', async (_, words, files) => {
  using scene = await openScene();
  const { shared } = await scene.share('imaging');
  await scene.own.import({
    files: Object.entries(files()).map(([name, all]) => ({
      path: `in/${name}.json`,
      file: file(`${name}.json`, ...all),
    })),
  });
  await scene.own.keyInformation();
  expect(await everyWord(shared)).toBe(words);
});

it('repairs a share on a device where 0.6.0 has noted it as repaired', async () => {
  using scene = await openScene();
  const { world } = scene;
  const { grant } = await scene.share('imaging');
  const kept = new Map<string, Uint8Array>();
  const keptKeyrings = async () => ({
    get: async (name: string) => kept.get(name),
    keep: async (name: string, contents: Uint8Array) => void kept.set(name, contents),
  });
  const { keys } = await world.fresh('pat');
  const released = (await releasedClientOf('0.6.0', world.network, keys, { keptKeyrings })).chart();
  await released.import(file('a.json', ...psychiatry(), knee('https://pacs.example/study/12')));
  await released.keyInformation();
  await released.keyInformation();
  await world.network.client(keys, { keptKeyrings }).chart().keyInformation();
  expect(await everyWord((await world.fresh('bob')).chart({ grant }))).toBe('zqknee');
});
