import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { toHex } from '#crypto';
import { ENGLISH_DISPLAY_MESSAGES, otherForms, renderPhrase, similarWords } from '#client/clinical';
import { readingContext } from '../../../../dashboard/app/worker/record/chart-access.ts';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { openedRecordCache } from '../../../../dashboard/app/worker/record/find-and-open.ts';
import { requireReadAccess } from '../../../../dashboard/app/worker/record/resolve-access.ts';
import { searchChart } from '../../../../dashboard/app/worker/record/search.ts';
import { fetchUrl } from '../../sdk/support/fake-responses.ts';
import { note, openScene, PART } from '../../sdk/treating/scene.ts';
import { ago } from '../../sdk/worklist/support.ts';
import { fakeWorkerContext } from './helpers.ts';

let scene;
let grant;
beforeAll(async () => {
  scene = await openScene();
  for (const text of ['Creatinine', 'Potassium', 'Vitamin D'])
    await scene.doctor.create({
      resourceType: 'Observation',
      status: 'final',
      category: [{ coding: [{ code: 'laboratory' }] }],
      code: { text },
      effectiveDateTime: ago(0),
      valueString: 'as before',
    });
  for (const [description, text] of [
    ['Clinic', 'No seizure, no fall, no bleed and no biopsy. Kein Infarkt. Stent in place.'],
    ['Ward', 'Seizures, falls, bleeding, biopsies and two UTIs. Myokardinfarkt. Persistent cough.'],
  ])
    await scene.doctor.create({ ...note(text), description });
  grant = toHex(await scene.share('bob', { categories: [...PART, 'laboratory', 'document'] }));
});
afterAll(() => scene[Symbol.dispose]());

describe.each([
  ['the doctor', 'alice'],
  ['a colleague with a share', 'bob'],
])('a search by %s', (_, who) => {
  const chartRef = () => ({ patient: toHex(scene.patient), ...(who === 'bob' && { grant }) });
  const list = async (client, typed) =>
    await recordCalls['record.buildRecordList'](fakeWorkerContext(client, 'doctor'), {
      ...chartRef(),
      keywords: [typed],
      count: 20,
    });

  it('opens no further record to correct a word or to match some of the words', async () => {
    const client = await scene.world.fresh(who);
    await list(client, 'apixaban');
    const chart = await requireReadAccess(fakeWorkerContext(client, 'doctor'), chartRef());
    const { size } = openedRecordCache(chart);
    await list(client, 'zolpidem dose');
    await list(client, 'no potassium');
    await list(client, 'creatinin zebra');
    expect(openedRecordCache(chart).size).toBe(size);
  });

  it('sends the same requests whether it finds all, some or none of the words', async () => {
    const { network } = scene.world;
    const [sent, wire] = [[], network.fetchOf()];
    const client = network.clientOver((await scene.world.as(who)).keys, (input, init) => {
      sent.push(fetchUrl(input));
      return wire(input, init);
    });
    await list(client, 'apixaban');
    // A list's call has one view, which must not expire on a slow machine.
    const clock = vi.spyOn(performance, 'now').mockReturnValue(performance.now());
    onTestFinished(() => clock.mockRestore());
    const requestsOf = async (typed) => {
      const chart = await requireReadAccess(readingContext(fakeWorkerContext(client, 'doctor')), chartRef());
      await searchChart(chart, {}, ['apixaban']);
      sent.length = 0;
      await searchChart(chart, {}, [typed]);
      return [...sent];
    };
    const exact = await requestsOf('metoprolol');
    for (const typed of ['renal function', 'HIV test', 'beta blocker', 'anticoag'])
      expect(await requestsOf(typed), typed).toEqual(exact);
  });

  it.each([
    ['seizure', 2, 'seizures'],
    ['seizures', 2, 'seizure'],
    ['bleeding', 2, 'bleed'],
    ['biopsy', 2, 'biopsies'],
    ['Infarkt', 2, 'myokardinfarkt'],
    ['UTI', 1, 'utis'],
    ['fall cough', 1, 'falls'],
    ['fall or zebra', 2, 'falls'],
    ['seizure frequency', 2, 'seizures'],
  ])('finds “%s” in %i letters, and names the form “%s”', async (typed, count, form) => {
    const { rows, alsoSearched } = await list(await scene.world.as(who), typed);
    expect(rows).toHaveLength(count);
    expect(alsoSearched).toContain(form);
  });

  it.each([
    ['renal function', 'Creatinine -function'],
    ['apixaban dose', 'Apixaban -dose'],
    ['apixiban dose', 'Apixaban -dose'],
    ['warfarin dose', ''],
    ['K+', 'Potassium'],
    ['high K', 'Potassium -high'],
    ['vitamin K', 'Vitamin D -K'],
    ['U&E', 'Creatinine, Potassium'],
    ['apixaban or warfarin', 'Apixaban'],
    ['apixaban creatinine', 'Apixaban -creatinine, Creatinine -apixaban'],
    ['anticoag', 'Apixaban'],
    ['beta blockers', 'Metoprolol'],
    ['current meds', 'Apixaban -current, Metoprolol -current'],
    ['labs', 'Creatinine, Potassium, Vitamin D'],
    ['apixaban dose 2001-03', ''],
    ['not on apixaban', ''],
    ['doesn’t take apixaban', ''],
    ['بدون apixaban', ''],
  ])('answers “%s” with “%s”', async (typed, expected) => {
    const { rows, unmatched, ignored } = await list(await scene.world.as(who), typed);
    const nameOf = ({ head }) => renderPhrase(head, ENGLISH_DISPLAY_MESSAGES).replace('Prescribed: ', '');
    const found = rows.map(({ id, read }) => [nameOf(read), ...(unmatched[id] ?? []), ...ignored].join(' -'));
    expect(found.toSorted().join(', ')).toBe(expected);
  });
});

it('leaves the SDK’s search exact', async () => {
  const count = async (text) => (await scene.doctor.search({ text })).entries.length;
  expect(await Promise.all(['apixaban', 'apixaban dose', 'apixaban or warfarin', 'meds'].map(count))).toEqual(
    [1, 0, 0, 0],
  );
});

it('gives the SDK a word’s other forms on request', async () => {
  const count = async (text, wordForms) =>
    (await scene.doctor.search({ text, fullText: true, wordForms })).entries.length;
  expect([await count('fall', false), await count('fall', true), await count('stent', true)]).toEqual([
    1, 2, 1,
  ]);
  await expect(scene.doctor.search({ wordForms: true })).rejects.toMatchObject({ code: 'input-invalid' });
});

it.each([
  ['febrile', 'afebrile'],
  ['smoker', 'nonsmoker'],
  ['regular', 'irregular'],
  ['symptomatic', 'asymptomatic'],
])('never takes %s and %s for each other', (one, other) => {
  for (const find of [similarWords, otherForms])
    expect([find(one, [other]), find(other, [one])]).toEqual([[], []]);
});
