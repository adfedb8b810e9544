import { expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import { ENGLISH_DISPLAY_MESSAGES, renderPhraseInline, type Phrase } from '#client/clinical';
import type { PhrClient } from '#client/sdk';
import { readAudit, readAuditCount } from '#consensus/ledger';
import { arrangeNews } from '../../../../dashboard/app/pages/common/news-order.ts';
import { addNote } from '../../../../dashboard/app/worker/doctor/notes.ts';
import { newsCalls, type NewsRow } from '../../../../dashboard/app/worker/news.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { openClinic } from '../../sdk/support/clinic.ts';
import { fakeWorkerContext } from './helpers.ts';

const medicine = (text: string, more = {}) => ({
  resourceType: 'MedicationStatement',
  status: 'active',
  medicationCodeableConcept: { text },
  dosage: [{ text: 'One tablet' }],
  ...more,
});

const english = (phrase: Phrase): string => renderPhraseInline(phrase, ENGLISH_DISPLAY_MESSAGES);
const rowsOf = async (client: PhrClient): Promise<NewsRow[]> =>
  (await newsCalls['news.list'](fakeWorkerContext(client), {})).charts.flatMap(({ items }) => items);
/** The text that a row sets in strong type. */
const strongText = ({ medicine: line, phrase }: NewsRow): string =>
  english(line === undefined ? phrase[1] : line.isTaken ? line.dose : line.head);

it("puts a doctor's new dose and whole note first, without the old dose", async () => {
  const { network, maria, alice } = await openClinic();
  const patient = maria.keys.id;
  const chart = alice.chart({ patient });
  await chart.create(medicine('Metoprolol 50 MG'));
  await chart.changeDose('Metoprolol 50 MG', { dose: 'Two tablets' });
  await chart.create(medicine('Apixaban'));
  await chart.stopMedication('Apixaban');
  await chart.create(medicine('Prednisolone', { effectivePeriod: { start: '2999-01-01' } }));
  const text = `${'Your pulse was fast. '.repeat(12)}Go to hospital if it stays above 130.`;
  await alice.outbox.create({
    patient,
    note: { title: 'Advice', text, date: new Date(network.timeMs).toISOString() },
  });
  for (const name of ['Latex', 'Peanut', 'Egg'])
    await chart.create({ resourceType: 'AllergyIntolerance', code: { text: name } });

  const rows = await rowsOf(maria);
  const { instructions, others, folded } = arrangeNews(rows, true);
  expect(instructions.map(strongText)).toEqual(['Prednisolone', 'Stopped: Apixaban', 'Two tablets', text]);
  expect(english(instructions[0].medicine!.warning)).toBe(ENGLISH_DISPLAY_MESSAGES['section.drugs-planned']);
  expect(JSON.stringify(instructions[2].medicine)).not.toContain('One tablet');
  expect([others.length, folded.length]).toEqual([2, 1]);
  expect(arrangeNews(rows, false).others).toEqual(rows.slice(0, 6));
});

it('dates a note as its writer says, and still tells the patient of it', async () => {
  const { network, maria, alice } = await openClinic();
  const time = new Date(network.timeMs - 40 * DAY_MS).toISOString();
  await addNote(fakeWorkerContext(alice, 'doctor'), {
    patient: toHex(maria.keys.id),
    title: '',
    text: 'Rest.',
    time,
  });
  const { entries } = await maria.chart().search({ type: 'DocumentReference' });
  expect(entries.map(({ resource }) => resource.date)).toEqual([time]);
  expect((await rowsOf(maria)).map(strongText)).toEqual(['Rest.']);
});

it('drops a medicine that the reader has changed since, and does not search the chart again', async () => {
  const { maria, alice } = await openClinic();
  await maria.createResource(medicine('Metoprolol'));
  expect((await rowsOf(alice)).map(strongText)).toEqual(['One tablet']);
  await alice.chart({ patient: maria.keys.id }).changeDose('Metoprolol', { dose: 'Two tablets' });
  expect(await rowsOf(alice)).toEqual([]);
  expect((await alice.news.list()).charts).toEqual([]);
});

it('drops the dose of a prescription that a later one replaces', async () => {
  const { maria, alice } = await openClinic();
  const prescribe = (id: string, text: string, more = {}) =>
    alice.chart({ patient: maria.keys.id }).create({
      resourceType: 'MedicationRequest',
      id,
      status: 'active',
      intent: 'order',
      medicationCodeableConcept: { text: 'Metoprolol' },
      dosageInstruction: [{ text }],
      ...more,
    });
  const id = crypto.randomUUID();
  await prescribe(id, 'One tablet');
  await prescribe(crypto.randomUUID(), 'Two tablets', {
    priorPrescription: { reference: `MedicationRequest/${id}` },
  });
  expect((await rowsOf(maria)).map(strongText)).toEqual(['Two tablets']);
});

it('tells a ward’s nurse of a doctor’s new medicine, and audits only the looks that open something', async () => {
  using world = await World.open();
  const { patient } = await world.enrol();
  await world.admit('nurse', 'ward');
  const get = (key: Uint8Array) => world.network.state.get(key);
  const nurse = await world.fresh('nurse');
  /** Her Home's rows, and the audit lines that it adds. */
  const look = async () => {
    const before = readAuditCount(get, patient);
    const rows = await rowsOf(nurse);
    await nurse.news.markSeen(await nurse.news.list());
    await nurse.records.flushReports();
    const lines = Array.from({ length: readAuditCount(get, patient) - before }, (_, i) =>
      readAudit(get, patient, before + i)!,
    );
    return {
      rows: rows.map(({ medicine: line }) => english(line!.head)),
      lines: lines.map(({ kind, records }) => [kind, records.length]),
    };
  };
  await (await world.as('chief')).createResource(medicine('Furosemide'), { patient });
  expect(await look()).toEqual({
    rows: ['Furosemide'],
    lines: [
      ['key.request', 0],
      ['access.report', 1],
    ],
  });
  expect(await look()).toEqual({ rows: [], lines: [] });
});
