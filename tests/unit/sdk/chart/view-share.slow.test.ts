import { afterEach, describe, expect, it, vi } from 'vitest';
import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import { listAttachedFiles, type Chart, type ShareInit } from '#client/sdk';
import {
  defaultShare,
  PRESET_NAMES,
  presetScope,
  SHAREABLE_CATEGORIES,
  toShareInput,
} from '../../../../dashboard/app/pages/sharing/share-values.ts';
import { fc } from '../../../seeded.ts';
import { releasedClient } from '../../../support/released-programs.ts';
import { byTier, diagonal } from '../../../tier.ts';
import { failureCode } from '../support/clinic.ts';
import { letter } from '../withholding/letters.ts';
import {
  ALLERGIES,
  allergy,
  everyWord,
  medicine,
  message,
  now,
  openScene,
  potassium,
  RESTRICTED,
  SODIUM,
} from '../withholding/scene.ts';

afterEach(() => vi.restoreAllMocks());

const OLD = { month: '2014-03' };
const DIRECTIVE = {
  resourceType: 'Consent',
  status: 'active',
  scope: { coding: [{ system: 'http://terminology.hl7.org/CodeSystem/consentscope', code: 'adr' }] },
  category: [{ text: 'Do not resuscitate' }],
  dateTime: '2021-05-04',
};

async function openFilledScene(rules?: number) {
  const scene = await openScene(rules);
  const { own, doctors, bob, world, pat, patient } = scene;
  await own.create(allergy('zqlatex'), OLD);
  await own.create(allergy('zqsecret', { meta: RESTRICTED }));
  await own.create(medicine('zqended', { status: 'completed' }), OLD);
  await own.update(await doctors.create(medicine('zqramipril'), OLD), medicine('zqcorrected'));
  await own.erase(await doctors.create(medicine('zqerased')));
  await own.create(DIRECTIVE);
  await pat.care.startGeneration(patient);
  await doctors.create(potassium({ effectiveDateTime: '2014-03-02' }));
  await own.import(message(1, SODIUM));
  for (const date of ['2014-03-05', now().slice(0, 10)])
    await own.addDocument(new File([date], 'scan.dcm'), { date });
  const terms = { delegate: bob.keys.id, expiresAtMs: world.now + 30 * DAY_MS };
  return {
    ...scene,
    terms,
    /** Shares, and requires that the views before and afterwards equal the colleague's chart. */
    async compare(issuer: Chart, scope: Omit<ShareInit, keyof typeof terms>) {
      const init = { ...scope, ...terms };
      const before = await contents(await issuer.viewShare(init));
      const { grant } = await issuer.share(init);
      const his = await contents(bob.chart({ grant }));
      expect(before).toEqual(his);
      expect(await contents(await own.viewShare(grant))).toEqual(his);
      return { grant, his };
    },
  };
}

/** All that a chart shows. A record in several compartments may be found in any of them. */
async function contents(chart: Chart) {
  const queries = [{}, ALLERGIES, { text: 'zqlatex' }, { months: [OLD.month] }];
  const answers = await Promise.all(
    [chart.keyInformation(), ...queries.map((query) => chart.search(query))].map((answer) =>
      answer.catch(({ code }) => code),
    ),
  );
  const records = await chart.records.open((await chart.records.find({})).hits);
  const files: string[] = [];
  for (const file of listAttachedFiles(records))
    for await (const piece of (await chart.openFile(file)).pieces())
      files.push(new TextDecoder().decode(piece));
  const all = { answers, files, records: records.map(({ hit }) => hit) };
  return JSON.parse(
    JSON.stringify(all, (name, value) =>
      name === 'compartment' ? undefined : value instanceof Uint8Array ? toHex(value) : value,
    ),
  );
}

describe('chart.viewShare', () => {
  it.each([5, 6])("equals the colleague's chart for every preset under rules version %i", async (rules) => {
    using scene = await openFilledScene(rules);
    const nowMs = scene.world.now;
    for (const preset of rules === 5 ? diagonal(PRESET_NAMES, 0) : PRESET_NAMES) {
      const { message: _, ...scope } = toShareInput(
        { ...defaultShare(nowMs), ...presetScope(preset, nowMs), ...(rules === 5 && { mayTreat: false }) },
        undefined,
        nowMs,
      );
      const { his } = await scene.compare(preset === 'cover' ? scene.doctors : scene.own, scope);
      expect(his.files).toHaveLength(preset === 'opinion' ? 1 : 2);
      expect(JSON.stringify(his)).toContain('zqlatex');
      expect(JSON.stringify(his).includes('zqsecret')).toBe(rules === 5);
    }
  });

  it("equals the colleague's chart for random conditions", async () => {
    using scene = await openFilledScene();
    const scopes = fc.record({
      categories: fc.shuffledSubarray(SHAREABLE_CATEGORIES.slice(0, 7), { minLength: 1 }),
      months: fc.subarray([OLD.month, '2020-01', now().slice(0, 7), 'all'], { minLength: 1 }),
      includeEarlier: fc.boolean(),
      includeCurrent: fc.boolean(),
      includeNew: fc.boolean(),
      purpose: fc.constantFrom('TREAT', 'HRESCH'),
    });
    for (const scope of await fc.sample(scopes, { numRuns: byTier(1, 8) }))
      await scene.compare(scene.own, scope);
  });

  it("equals the colleague's chart with extracts and with refiled records of release 0.4.0", async () => {
    using scene = await openFilledScene(5);
    const { world, patient } = scene;
    const old = (await releasedClient('0.4.0', world, 'alice')).chart({ patient });
    await old.import(letter(2020, { Allergies: 'zqpenicillin', Problems: 'zqoverdose' }));
    await old.create({ ...DIRECTIVE, category: [{ text: 'Do not intubate zqdni' }] });
    await old.create(potassium({ category: undefined }));
    await world.voteRules();
    const scope = { categories: SHAREABLE_CATEGORIES, months: [now().slice(0, 7)], includeCurrent: true };
    for (const purpose of ['TREAT', 'HRESCH']) {
      const shown = JSON.stringify((await scene.compare(scene.own, { ...scope, purpose })).his);
      for (const word of ['"refiled"', 'zqdni', 'zqpotassium']) expect(shown).toContain(word);
      expect([shown.includes('zqpenicillin'), shown.includes('zqoverdose')]).toEqual([
        purpose === 'TREAT',
        false,
      ]);
    }
  });

  it.each([true, false])(
    'follows later records, keys and revocation when includeNew is %s',
    async (includeNew) => {
      using scene = await openScene();
      const { own, pat, bob, patient, world } = scene;
      await own.create(allergy('zqlatex'));
      const { grant } = await own.share({
        delegate: bob.keys.id,
        categories: ['allergy'],
        expiresAtMs: world.now + DAY_MS,
        includeNew,
      });
      const view = await own.viewShare(grant);
      await own.create(allergy('zqkiwi'));
      await pat.care.startGeneration(patient);
      await own.create(allergy('zqnuts'));
      expect(await contents(view)).toEqual(await contents(bob.chart({ grant })));
      expect(await everyWord(view)).toBe(includeNew ? 'zqkiwi zqlatex zqnuts' : 'zqkiwi zqlatex');
      await own.revoke(grant);
      expect(await failureCode(view.search())).toBe('no-access');
    },
  );

  it("is read-only, and leaves the issuer's cache and checkpoint alone", async () => {
    using scene = await openFilledScene();
    const { own, pat, terms, entry } = scene;
    expect(await own.updateCheckpoint({ isForced: true })).toBe(true);
    const init = { ...terms, categories: ['allergy'] };
    const view = await own.viewShare(init);
    const [before, secret, latex] = [
      await own.keyInformation(),
      await entry('zqsecret'),
      await entry('zqlatex'),
    ];
    const { height } = await pat.head();

    expect(view.records.opened.size).toBe(0);
    expect((await view.keyInformation()).checkpoint).toBeUndefined();
    expect(await view.updateCheckpoint({ isForced: true })).toBe(false);
    expect(await failureCode(view.records.get(secret.id))).toBe('not-found');
    const changes = [
      view.create(allergy('zqnew')),
      view.resolve(latex),
      view.erase(latex),
      view.withhold(latex),
      view.share(init),
      view.viewShare(init),
      view.import(allergy('zqnew')),
    ];
    expect(new Set(await Promise.all(changes.map(failureCode)))).toEqual(new Set(['no-access']));

    expect((await pat.head()).height).toBe(height);
    expect(await own.shares()).toEqual([]);
    expect(await own.keyInformation()).toEqual(before);
  });
});

describe("a colleague's key information", () => {
  const linesOf = async (chart: Chart, section: string) =>
    (await chart.keyInformation()).sections.find(({ id }) => id === section)?.lines.join('\n');
  const summaryOf = async (chart: Chart) =>
    new TextDecoder().decode((await (await chart.export()).summary()).bytes);

  it('never says "none known" beside a withheld allergy, and forgets an entry that it had opened', async () => {
    using scene = await openScene();
    const { own } = scene;
    await own.create(
      allergy('', { code: { coding: [{ system: 'http://snomed.info/sct', code: '716186003' }] } }),
    );
    await own.create(medicine('zqramipril'));
    // An allergy may be recorded only as a problem.
    const { shared: narrow } = await scene.share('allergy', 'medication');
    expect(await linesOf(narrow, 'allergies')).toBe('unknown: not everything is shared with you');
    expect(await summaryOf(narrow)).not.toMatch(/nilknown|none known|716186003/);
    const { shared } = await scene.share('allergy', 'medication', 'condition');
    expect(await linesOf(shared, 'allergies')).toContain('none known');
    expect(await summaryOf(shared)).toContain('nilknown');

    const { recordId } = await own.create(allergy('zqlatex'));
    await shared.records.get(recordId);
    await own.withhold(recordId);
    expect(await linesOf(shared, 'allergies')).toBe('unknown: not everything is shared with you');
    expect(await summaryOf(shared)).not.toMatch(/nilknown|none known|716186003/);
    expect(await linesOf(shared, 'drugs')).not.toContain('incomplete');
    expect(await failureCode(shared.records.get(recordId))).toBe('not-found');

    await own.create(allergy('zqkiwi'));
    expect(await linesOf(shared, 'allergies')).toContain('this list may be incomplete');
  });

  it('dates a directive, and asks him to confirm it', async () => {
    using scene = await openScene();
    await scene.own.create(DIRECTIVE);
    const { shared } = await scene.share();
    expect(await linesOf(shared, 'directives')).toMatch(/2021.*\nconfirm that a directive still applies/);
    expect(await linesOf(scene.own, 'directives')).not.toContain('confirm');
  });
});
