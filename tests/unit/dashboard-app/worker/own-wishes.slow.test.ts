import { expect, it, onTestFinished } from 'vitest';
import { fromHex, toHex } from '#crypto';
import {
  chartEntryResource,
  ENGLISH_DISPLAY_MESSAGES,
  RecordsError,
  renderPhraseInline,
} from '#client/clinical';
import { openEmergencyAsDoctor } from '../../../../dashboard/app/worker/doctor/emergency.ts';
import { entryCalls } from '../../../../dashboard/app/worker/entry/calls.ts';
import { downloadAll } from '../../../../dashboard/app/worker/patient/download.ts';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { fhirPackageErrors } from '../../clinical/fhir-validators.ts';
import { fakeWorkerContext } from './helpers.ts';

const WISHES = { kind: 'wishes', will: 'Full code. Please resuscitate me.', donation: 'yes' } as const;
const STATED = /own statement, not a clinician’s order.*Full code.*Wishes to donate organs/;
const ORDER = 'Do not resuscitate';

const english = (phrase) => renderPhraseInline(phrase, ENGLISH_DISPLAY_MESSAGES);
const directivesOf = async (chart) =>
  (await chart.keyInformation()).sections.find(({ id }) => id === 'directives')?.lines ?? [];
const both = expect.arrayContaining([expect.stringMatching(STATED), expect.stringContaining(ORDER)]);

it('wishes are valid FHIR, and must say something', () => {
  const by = {
    id: 'a',
    subject: 'Patient/b',
    author: '',
    isProfessional: false,
    now: '2024-01-01T00:00:00Z',
  };
  expect(fhirPackageErrors(chartEntryResource(WISHES, by))).toEqual([]);
  expect(() => chartEntryResource({ kind: 'wishes', will: ' ', donation: '' }, by)).toThrow(RecordsError);
});

it('a patient’s wishes stand beside a doctor’s order for every reader, and hide nothing', async () => {
  const world = await World.open();
  onTestFinished(() => world[Symbol.dispose]());
  await world.assign('alice');
  const { patient } = world;
  const [pat, alice] = [await world.as('pat'), await world.as('alice')];
  await alice.chart({ patient }).create({
    resourceType: 'ServiceRequest',
    status: 'active',
    intent: 'order',
    code: { text: ORDER },
    authoredOn: new Date(world.now - 60_000).toISOString(),
  });
  await pat.emergencies.allow(patient);
  const own = fakeWorkerContext(pat);
  const { id: record } = await entryCalls['entry.addChartEntry'](own, { patient: '', entry: WISHES });
  const { banner } = await recordCalls['record.getKeyInformation'](own, { patient: '' });
  expect(banner.directives.map(english)).toEqual(both);

  const [emergency, erik] = [await world.emergency('erik'), await world.fresh('erik')];
  const page = await openEmergencyAsDoctor(fakeWorkerContext(erik, 'doctor'), { id: toHex(emergency) });
  expect(page.summary.sections.flatMap(({ lines }) => lines.map(({ text }) => english(text)))).toEqual(both);
  for (const isSummary of [true, false]) {
    const { file } = await downloadAll(own, { patient: '', isSummary });
    expect(await file.text()).toMatch(STATED);
    expect(await file.text()).toContain(ORDER);
  }

  const terms = { delegate: await world.id('bob'), categories: ['condition'], expiresAtMs: world.now + 1e8 };
  const { grant } = await pat.chart().share(terms);
  const shared = async () => await directivesOf((await world.fresh('bob')).chart({ grant }));
  expect(await shared()).toEqual(both);
  await pat.chart().withhold(fromHex(record), { withLine: true });
  await alice.chart({ patient }).repairShares();
  expect(await shared()).toEqual([expect.stringContaining(ORDER), expect.stringContaining('incomplete')]);

  expect(await entryCalls['entry.readHistoryEntry'](own, { patient: '', record })).toEqual(WISHES);
  const entry = { ...WISHES, will: '', donation: 'no' } as const;
  const edited = await entryCalls['entry.saveHistoryEntry'](own, { patient: '', record, entry });
  expect(await directivesOf(alice.chart({ patient }))).toEqual([
    expect.stringMatching(/order: Does not wish to donate organs/),
    expect.stringContaining(ORDER),
  ]);
  await pat.chart().erase(fromHex(edited.id));
  expect(await directivesOf((await world.fresh('erik')).chart({ emergency }))).toEqual([
    expect.stringContaining(ORDER),
  ]);
});
