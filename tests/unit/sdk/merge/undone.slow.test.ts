import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import {
  at,
  buildPatientBanner,
  ENGLISH_DISPLAY_MESSAGES,
  mayBeOtherPatient,
  renderPhraseInline,
} from '#client/clinical';
import { FhirRouter, TeamAccount } from '#servers/fhir';
import { buildDisplayContext, resourceRecord, type Chart, type PhrClient } from '#client/sdk';
import { FileSpool } from '../../../../cli/commands/export/spool.ts';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { resourceOf, tokensIn, TREATING_CATEGORIES } from '../../../sim/lifetimes/entries.ts';
import { fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import { createRouterCaller } from '../../servers/fhir/router-fixture.ts';
import { openScene } from './scene.ts';

const WARNING = 'may belong to another patient';
const LETTER = [
  '<ClinicalDocument xmlns="urn:hl7-org:v3"><title>Letter</title><effectiveTime value="20261121"/>',
  '<component><structuredBody><component><section><code code="48765-2" codeSystem="2.16.840.1.113883.6.1"/>',
  '<title>Allergies</title><text>zqletter</text></section></component></structuredBody></component></ClinicalDocument>',
].join('');

const onFailure = (): void => undefined;
const warned = (lines: readonly string[]): string[] =>
  tokensIn(lines.filter((line) => line.includes(WARNING)));
const tagged = (resources: readonly unknown[]): string[] => tokensIn(resources.filter(mayBeOtherPatient));
const linesOf = async (chart: Chart, section = /^(allergies|drugs)/): Promise<string[]> =>
  (await chart.keyInformation()).sections.flatMap(({ id, lines }) => (section.test(id) ? lines : []));

it('marks the copies of an undone merge for every reader, until a doctor keeps or strikes them', async () => {
  using scene = await openScene();
  const { world, patient, twin, gp, chief, write } = scene;
  await world.write('gp', 'allergy', 'zqlatex');
  await gp.createResource(resourceOf('medicine', 'warfarin', world.now - 9e9), { patient });
  await write('chief', 'allergy', 'zqpenicillin');
  await write('chief', 'urgent', 'zqpulse');
  const start = new Date(world.now + 3e6).toISOString();
  await chief.createResource(
    { resourceType: 'Appointment', status: 'booked', description: 'zqvisit', start },
    { patient: twin },
  );
  const digoxin = { ...resourceOf('medicine', 'zqdigoxin'), id: 'digoxin' };
  const stop = { ...resourceOf('medicine', 'warfarin'), status: 'stopped' };
  await chief.chart({ patient: twin }).import({ resourceType: 'Bundle', entry: [{ resource: digoxin }] });
  await chief.createResource(stop, { patient: twin });
  await chief.chart({ patient: twin }).import(new File([LETTER], 'letter.xml'));
  await scene.close();
  await gp.cards.merge(twin);
  const chart = gp.chart({ patient });
  const entryOf = async (text: string) => (await chart.search({ text })).entries[0];
  // A doctor's version from before the undoing decides nothing.
  await chart.changeDose(await entryOf('zqdigoxin'), { dose: 'two tablets' });
  const terms = { categories: TREATING_CATEGORIES, expiresAtMs: world.now + 9e8, mayTreat: true };
  const { grant } = await chart.share({ ...terms, delegate: await world.id('bob') });
  const emergency = await world.emergency('erik');
  await chart.updateCheckpoint({ isForced: true });

  await using servers = new AsyncDisposableStack();
  const open = async () => {
    const [doctor, colleague, rescuer] = [
      await world.fresh('partner'),
      await world.fresh('bob'),
      await world.fresh('erik'),
    ];
    const [own, shared] = [doctor.chart({ patient }), colleague.chart({ grant })];
    const account = new TeamAccount(doctor, { file: ':memory:', onFailure });
    servers.defer(() => account.close());
    const fhir = createRouterCaller(new FhirRouter({ version: '1', account, onFailure }));
    const work = async ({ worklist }: PhrClient) =>
      warned((await worklist.list()).items.map(({ text }) => text));
    return async () => ({
      doctor: warned(await linesOf(own)),
      colleague: warned(await linesOf(shared)),
      emergency: warned(await linesOf(rescuer.chart({ emergency }))),
      search: tokensIn(
        (await shared.search()).entries.flatMap((one) => (one.mayBeOtherPatient ? one.resource : [])),
      ),
      worklists: [await work(doctor), await work(colleague)],
      news: warned(
        (await doctor.news.list({ patient })).charts.flatMap(({ items }) => items.map(({ text }) => text)),
      ),
      export: tagged((await (await own.export()).bundle()).entry.map(({ resource }) => resource)),
      fhir: tagged(
        (await fhir('GET', `Patient/${toHex(patient)}/$everything`)).body.entry.map(
          ({ resource }) => resource,
        ),
      ),
    });
  };
  const leftOpen = await open();
  expect(tokensIn(await leftOpen())).toEqual([]);
  expect(await linesOf(chart, /^drugs-disputed$/)).toEqual([expect.stringContaining('warfarin')]);

  // Nothing is written to her chart: this doctor cannot open it, and its summary stays confirmed.
  await chief.carePeriods.end(patient, scene.ward);
  await world.close('chief', null, 'twin');
  const [lists, entries] = [
    ['zqdigoxin', 'zqletter', 'zqpenicillin'],
    ['zqdigoxin', 'zqpenicillin', 'zqpulse'],
  ];
  for (const read of [leftOpen, await open()])
    expect.soft(await read()).toEqual({
      doctor: lists,
      colleague: lists,
      emergency: lists,
      search: entries,
      worklists: [['zqpulse', 'zqvisit'], ['zqpulse']],
      news: lists,
      export: expect.arrayContaining(entries),
      fhir: expect.arrayContaining(entries),
    });
  for (const reader of [chart, (await world.as('erik')).chart({ emergency })]) {
    expect(await linesOf(reader, /^drugs-disputed$/)).toEqual([]);
    expect(await linesOf(reader, /^drugs$/)).toContainEqual(expect.stringMatching(/^warfarin: one tablet/));
  }
  const { allergies } = buildPatientBanner(
    buildDisplayContext([...chart.records.opened.values()], undefined),
  );
  expect(warned(allergies.map((one) => renderPhraseInline(one, ENGLISH_DISPLAY_MESSAGES)))).toEqual([
    'zqletter',
    'zqpenicillin',
  ]);

  await world.refer('gp', 'ward');
  const nurse = (await world.as('nurse')).chart({ patient });
  const pulse = await entryOf('zqpulse');
  await nurse.update(pulse, resourceOf('urgent', 'zqpulse'));
  expect(await entryOf('zqpulse')).toMatchObject({ mayBeOtherPatient: true });
  const [allergy, medicine] = [await entryOf('zqpenicillin'), await entryOf('zqdigoxin')];
  await chart.update(allergy, allergy.resource);
  await chart.update(medicine, { ...medicine.resource, status: 'entered-in-error' });
  expect(at(await entryOf('zqpenicillin'), 'resource', 'meta')).toBeUndefined();
  expect(await leftOpen()).toMatchObject({
    doctor: ['zqletter'],
    colleague: ['zqletter'],
    search: ['zqpulse'],
  });
  expect(tokensIn(await linesOf(chart))).toEqual(['zqlatex', 'zqletter', 'zqpenicillin']);
});

it('marks the copies in plots, scores and a resumed export, and a copy that is not FHIR', async () => {
  using scene = await openScene();
  const { world, twin, gp, chief } = scene;
  const pulse = resourceOf('pulse', 'zqpulse', world.now);
  const breathing = {
    ...pulse,
    code: { coding: [{ system: 'http://loinc.org', code: '9279-1' }] },
    valueQuantity: { value: 16, system: 'http://unitsofmeasure.org', code: '/min' },
  };
  for (const resource of [pulse, breathing, resourceOf('lab', 'zqresult', world.now)])
    await chief.createResource(resource, { patient: twin });
  const note = { resource: new Uint8Array(1), mediaType: 'text/plain', category: 'document', month: 'all' };
  await chief.records.upload({ patient: twin, records: [{ ...note, keywords: ['note'] }] });
  await scene.close();
  await gp.cards.merge(twin);

  const [page, patient] = [fakeWorkerContext(gp, 'doctor'), toHex(scene.patient)];
  using folder = mkdtempDisposableSync(join(tmpdir(), 'phr-export-'));
  const marks = async () => {
    const spool = new FileSpool(join(folder.path, 'spool'), gp.keys);
    const { entry } = await (
      await gp.chart({ patient: scene.patient }).export({ categories: ['laboratory'] }, { spool })
    ).bundle();
    spool.close({ isKept: true });
    const inMemory = await gp.chart({ patient: scene.patient }).export({ categories: ['laboratory'] });
    expect(entry[0].extension).toEqual((await inMemory.bundle()).entry[0].extension);
    const { vitals, observations, results } = await recordCalls['record.getLatestMeasurements'](page, {
      patient,
    });
    const { found } = await recordCalls['record.loadSeriesPlots'](page, { patient, code: 'all', days: 0 });
    const { rows } = await recordCalls['record.buildRecordList'](page, { patient, count: 20 });
    return [
      entry.some(({ resource }) => mayBeOtherPatient(resource)),
      ...found.map(({ hasOtherPatient }) => hasOtherPatient),
      ...vitals.map((one) => one.mayBeOtherPatient === true),
      ...results.map(({ status }) => JSON.stringify(status).includes('other-patient')),
      ...observations.sets.flatMap(({ news2 }) => (news2 ? news2.mayBeOtherPatient === true : [])),
      ...rows.flatMap((row) => (row.mediaType === note.mediaType ? row.mayBeOtherPatient === true : [])),
    ];
  };
  expect(await marks()).toEqual(Array(8).fill(false));
  await world.close('chief', null, 'twin');
  expect(await marks()).toEqual(Array(8).fill(true));
});

it('marks the copies of entries that another network had merged before they were imported', async () => {
  using scene = await openScene();
  const { world, patient, twin, gp } = scene;
  const origin = { file: 'duplicate record', fileId: 'ab'.repeat(32) };
  const tokens = ['zqcorrected', 'zqplain'];
  const records = tokens.map((token) => ({ ...resourceRecord(resourceOf('allergy', token)), origin }));
  await gp.records.upload({ patient: twin, records });
  await scene.close();
  await gp.cards.merge(twin);
  const chart = gp.chart({ patient });
  const [entry] = (await chart.search({ text: 'zqcorrected' })).entries;
  await chart.update(entry, { ...entry.resource, criticality: 'low' });
  expect(warned(await linesOf(chart))).toEqual([]);
  await world.close('gp', null, 'twin');
  expect(warned(await linesOf(chart))).toEqual(tokens);
});
