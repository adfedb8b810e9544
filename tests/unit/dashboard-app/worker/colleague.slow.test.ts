import { describe, expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import { ENGLISH_DISPLAY_MESSAGES, renderPhraseInline, type Phrase } from '#client/clinical';
import type { ShareInit } from '#client/sdk';
import { encodeCoveringLetter } from '../../../../client/sdk/records/sharing/covering-letter.ts';
import { presetScope, toShareInput } from '../../../../dashboard/app/pages/sharing/share-values.ts';
import { COMMON_HANDLERS, loadStaffHandlers } from '../../../../dashboard/app/worker/calls.ts';
import type { KeyInformationView } from '../../../../dashboard/app/worker/record/key-information.ts';
import { note, PART } from '../../sdk/treating/scene.ts';
import { allergy, medicine, now, openScene, potassium } from '../../sdk/withholding/scene.ts';
import { pulse } from '../../sdk/worklist/support.ts';
import { fakeWorkerContext } from './helpers.ts';

const handlers = new Map([...COMMON_HANDLERS, ...(await loadStaffHandlers())]);
const pagesOf =
  (client, role, chartRef = {}) =>
  (name, input = {}) =>
    handlers.get(name)(fakeWorkerContext(client, role), { ...chartRef, ...input });
const english = (phrase: Phrase): string => renderPhraseInline(phrase, ENGLISH_DISPLAY_MESSAGES);

const NO_KNOWN_ALLERGY = {
  resourceType: 'AllergyIntolerance',
  code: { coding: [{ system: 'http://snomed.info/sct', code: '716186003' }] },
  recordedDate: '2020-01-01',
};
const TREATING = { categories: [...PART, 'condition', 'laboratory', 'document'], mayTreat: true };

async function openChart() {
  const scene = await openScene();
  const patient = toHex(scene.patient);
  return {
    ...scene,
    async give(init: Partial<ShareInit>) {
      const terms = { delegate: scene.bob.keys.id, expiresAtMs: scene.world.now + 9 * DAY_MS };
      const { grant } = await scene.own.share({ categories: PART, ...terms, ...init });
      return { grant, his: pagesOf(scene.bob, 'doctor', { patient, grant: toHex(grant) }) };
    },
  };
}

/** Everything on the first screen that says that something may be missing. */
const warningsOf = ({ banner, sections, proof, isGapMarked }: KeyInformationView): string[] =>
  [
    banner.gap && `banner ${banner.gap}`,
    banner.withheldOf && 'before prescribing',
    !isGapMarked && proof?.gap && `notice ${proof.gap}`,
    ...sections.flatMap(({ section, gap, isPartial, lines }) => [
      (gap !== null || isPartial) && section,
      lines.some(({ text }) => english(text).startsWith('unknown')) && !isPartial && `${section} unknown`,
    ]),
  ].flatMap((one) => one || []);

describe("a colleague's warnings", () => {
  it.each(['opinion', 'cover', 'everything'] as const)(
    'an ordinary chart has none under "%s"',
    async (preset) => {
      using scene = await openChart();
      const { own, world } = scene;
      for (const resource of [
        NO_KNOWN_ALLERGY,
        medicine('Ramipril'),
        {
          resourceType: 'Procedure',
          status: 'completed',
          code: { text: 'Biopsy' },
          performedDateTime: now(),
        },
        note('Seen today, well.'),
      ])
        await own.create(resource);
      const values = { delegate: '', message: '', ...presetScope(preset, world.now) };
      const { message: _, delegate: _to, ...scope } = toShareInput(values, undefined, world.now);
      const view = await (await scene.give(scope)).his('record.getKeyInformation');
      expect(warningsOf(view)).toEqual([]);
      expect(view.banner).toMatchObject({ omittedAllergies: '' });
      expect(english(view.banner.noAllergies)).toMatch(/^none known/);
    },
  );

  it('a withheld entry marks only what it could change', async () => {
    using scene = await openChart();
    const { own } = scene;
    await own.create(NO_KNOWN_ALLERGY);
    const { his } = await scene.give(TREATING);
    const without = async (resource: { resourceType: string }) => {
      const entry = await own.create(resource);
      await own.withhold(entry);
      const [view, { isComplete }] = [
        await his('record.getKeyInformation'),
        await his('entry.listAllergens'),
      ];
      await own.erase(entry);
      return [...warningsOf(view), ...(isComplete ? [] : ['form'])];
    };
    expect(await without(medicine('Methadone'))).toEqual(['before prescribing', 'drugs', 'form']);
    expect(await without(potassium())).toEqual(['notice withheld']);
    // A problem or a letter can name an allergy.
    const problem = { resourceType: 'Condition', code: { text: 'Allergy to penicillin' } };
    expect(await without(problem)).toEqual(['allergies unknown', 'conditions', 'form']);
    expect(await without(note('Well.'))).toEqual(['notice withheld', 'allergies unknown', 'form']);
  });

  it('the banner links the documents that may name an allergy, also through a checkpoint', async () => {
    using scene = await openChart();
    const { own, alice, world } = scene;
    await own.create(allergy('Latex', { recordedDate: '2020-01-01' }));
    await own.create(note('Seen today, well.'));
    const ids: string[] = [];
    for (let day = 1; day <= 7; day += 1) {
      const letter = { ...note(`Anaphylaxis ${day}`), date: `2021-01-0${day}T10:00:00Z` };
      ids.unshift(toHex((await own.create(letter)).recordId));
    }
    const { banner } = await (await scene.give(TREATING)).his('record.getKeyInformation');
    expect(banner.toOpen.map(({ record }) => record)).toEqual(ids.slice(0, 5));
    expect(english(banner.toOpen[0].title)).toContain('Anaphylaxis 7');
    expect(english(banner.omittedAllergies)).toContain('7 documents');

    await alice.chart({ patient: scene.patient }).updateCheckpoint({ isForced: true });
    const [hers, patient] = [pagesOf(await world.fresh('alice'), 'doctor'), toHex(scene.patient)];
    expect(await hers('team.getWardList', { patients: [patient] })).toMatchObject([
      { banner: { toOpen: banner.toOpen } },
    ]);
    expect(await hers('record.getKeyInformation', { patient })).toMatchObject({
      checkpoint: {},
      banner: { toOpen: banner.toOpen },
    });
  });
});

describe('a treating colleague', () => {
  it('sees the sex, and the telephone number only with the personal details', async () => {
    using scene = await openChart();
    const { own } = scene;
    const details = { gender: 'female', telecom: [{ system: 'phone', value: '555 0100' }] };
    const [stored] = (await own.search({ type: 'Patient' })).entries;
    const owner = {
      resourceType: 'Patient',
      id: toHex(scene.patient),
      name: [{ family: 'Keller' }],
      ...details,
    };
    await (stored ? own.update(stored, owner) : own.create(owner));
    const seen = async (init: Partial<ShareInit>) => {
      const { grant, his } = await scene.give(init);
      const { banner } = await his('record.getKeyInformation');
      return { grant, shown: [english(banner.identity), banner.contact] };
    };
    expect((await seen({})).shown).toEqual(['', undefined]);
    const { shown } = await seen({ mayTreat: true });
    expect(shown).toEqual(['female', undefined]);
    expect((await seen({ categories: ['demographics'] })).shown).toEqual(['female', '555 0100']);
  });

  it('gets a letter that fits the terms, however long it is', () => {
    const longest = { patient: '語'.repeat(120), born: '1961-04-12', message: '語'.repeat(700) };
    expect(encodeCoveringLetter({ ...longest, sex: 'female' })).toEqual(encodeCoveringLetter(longest));
    expect(encodeCoveringLetter({ ...longest, patient: 'KELLER', sex: 'female' })).toContain('sex:female');
  });

  it('has her readings in his list, and her message page says how to reach him, until the share ends', async () => {
    using scene = await openChart();
    const { own, pat, bob } = scene;
    const patient = toHex(scene.patient);
    await bob.emergencies.setPhone('555 0199');
    await own.create(pulse(72));
    const row = async () =>
      (await pagesOf(bob, 'doctor')('team.getLatestObservations', { patients: [patient] }))[patient];
    const named = async () =>
      (await pagesOf(pat, 'patient')('contact.getConversation', { person: '', count: 9 })).colleagues;
    await scene.give({});
    expect([await row(), await named()]).toEqual(['unread', []]);

    const { grant } = await scene.give({ mayTreat: true });
    expect(await named()).toMatchObject([{ id: toHex(bob.keys.id), phone: '555 0199' }]);
    expect(english((await row()).moments[0].values[0].value)).toContain('72');
    scene.world.wait(1);
    const newer = await own.create(pulse(162));
    expect(english((await row()).moments[0].values[0].value)).toContain('162');
    await own.withhold(newer);
    expect(await row()).toMatchObject({ isPartial: true });
    expect(JSON.stringify(await row())).not.toContain('162 ');

    await own.revoke(grant);
    expect([await row(), await named()]).toEqual(['unread', []]);
  });
});
