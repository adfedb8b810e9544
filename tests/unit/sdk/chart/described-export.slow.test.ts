/** A chart that people worked in is exported, validated and imported into a new account. */
import { beforeAll, describe, expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import {
  CATEGORIES,
  ENGLISH_DISPLAY_MESSAGES,
  labResultSeries,
  ndjsonOf,
  parseLocalCodes,
  renderPhraseInline,
} from '#client/clinical';
import { buildDisplayContext, parseRecordResource, type Chart, type PhrClient } from '#client/sdk';
import { writeOwnerOnce } from '../../../../client/sdk/records/patient/owner-resource.ts';
import { fhirPackageErrors, medplumErrors } from '../../clinical/fhir-validators.ts';
import { administratorsAt } from '../support/region.ts';
import { openClinic, registerAndApprove, type Clinic } from '../support/clinic.ts';
import { everyWord, medicine, RESTRICTED, wordsIn } from '../withholding/scene.ts';

const LOCAL_CODES = parseLocalCodes(
  JSON.stringify({
    version: 1,
    sources: [{ system: 'urn:east:lab', codes: [{ code: 'C17', loinc: '2823-3', unit: 'mmol/L' }] }],
  }),
);

let clinic: Clinic;
const MARIA = { given: 'Maria', family: 'Rossi', birthDate: '1961-04-12' };
let [doctor, owner]: PhrClient[] = [];
let serial = 0;
let before: Awaited<ReturnType<typeof reading>>;
const files = { bundle: Buffer.of(), ndjson: Buffer.of(), ips: Buffer.of() };

const joined = async (pieces: AsyncIterable<Uint8Array>) => Buffer.concat(await Array.fromAsync(pieces));
const download = async (chart: Chart) => await joined((await chart.export()).stream());
const entryWith = async (chart: Chart, word: string) =>
  (await chart.search()).entries.find(
    ({ resource, corrects }) =>
      resource.resourceType !== 'Bundle' && !corrects && JSON.stringify(resource).includes(word),
  )!;

async function shareOf(patient, delegate = clinic.bob) {
  const expiresAtMs = clinic.network.timeMs + DAY_MS;
  const { grant } = await patient
    .chart()
    .share({ delegate: delegate.keys.id, categories: CATEGORIES, expiresAtMs });
  return delegate.chart({ grant });
}

async function newAccount() {
  const patient = await registerAndApprove(clinic.network, `next${(serial += 1)}`, 'patient', 0, MARIA);
  await writeOwnerOnce(patient, patient.keys.id);
  await clinic.administrators[0].care.assign(patient.keys.id, doctor.keys.id);
  await patient.care.acceptAssignment(doctor.keys.id);
  return { patient, own: patient.chart(), doctors: doctor.chart({ patient: patient.keys.id }) };
}

/** The key information without its authors and sources, the newest values, and the withheld entries. */
async function reading(chart: Chart) {
  const { sections } = await chart.keyInformation();
  const { entries } = await chart.search();
  const records = await chart.records.open(entries.map(({ hit }) => hit));
  const context = buildDisplayContext(records, undefined);
  const results = records.map((one) => ({
    recordId: '',
    isAmended: false,
    resource: parseRecordResource(one),
  }));
  const own = entries.filter(({ resource }) => resource.resourceType !== 'Bundle');
  return {
    lines: sections.flatMap(({ id, lines }) =>
      lines.map(
        (line) =>
          `${id}: ${line.replaceAll(/ \[(?:stated|imported) by .*\]$|, stated by (?:a doctor|the patient)/g, '')}`,
      ),
    ),
    values: labResultSeries(results, context)
      .flatMap(({ name, results: all }) =>
        all.map(({ text, flags }) =>
          renderPhraseInline([name, ' ', text, ' ', ...flags], ENGLISH_DISPLAY_MESSAGES),
        ),
      )
      .toSorted(),
    withheld: wordsIn(own.filter(({ isWithheld }) => isWithheld).map(({ resource }) => resource)),
    corrections: own.filter(({ corrects }) => corrects).length,
  };
}

beforeAll(async () => {
  clinic = await openClinic();
  const { network } = clinic;
  doctor = await registerAndApprove(network, 'meier', 'doctor', 0, { given: 'Alice', family: 'Meier' });
  owner = (await newAccount()).patient;
  const patient = owner.keys.id;
  const subject = { reference: `Patient/${toHex(patient)}` };
  const [own, chart] = [
    owner.chart(),
    network.client(doctor.keys, { localCodes: LOCAL_CODES }).chart({ patient }),
  ];
  const drug = (name: string, text: string) => medicine(name, { subject, dosage: [{ text }] });
  const condition = (text: string, more = {}) => ({
    resourceType: 'Condition',
    subject,
    code: { text },
    ...more,
  });
  const result = (system: string, code: string, valueQuantity: object) => ({
    resourceType: 'Observation',
    status: 'final',
    subject,
    category: [
      {
        coding: [
          { system: 'http://terminology.hl7.org/CodeSystem/observation-category', code: 'laboratory' },
        ],
      },
    ],
    effectiveDateTime: new Date(network.timeMs).toISOString(),
    code: { coding: [{ system, code }] },
    valueQuantity,
  });
  await owner.emergencies.optIn({ patient });
  await own.refute(
    await chart.create({
      resourceType: 'AllergyIntolerance',
      patient: subject,
      code: { text: 'Penicillin' },
    }),
  );
  await chart.stopMedication(await chart.create(drug('Ramipril', '5 mg')), { reason: 'Cough' });
  await own.changeDose(await chart.create(drug('Oxycodone', '5 mg')), { dose: '40 mg' });
  await chart.create({ ...drug('Warfarin', '3 mg'), effectivePeriod: { start: '2026-01-01' } });
  await own.create({
    ...drug('Warfarin', '3 mg'),
    status: 'stopped',
    effectivePeriod: { end: '2026-06-01' },
  });
  await own.withhold(await chart.create(condition('zqhers')));
  await chart.withhold(await chart.create(condition('zqdoctors')));
  await chart.create(condition('zqsource', { meta: RESTRICTED }));
  await own.stopWithholding(await chart.create(condition('zqlifted', { meta: RESTRICTED })));
  const inr = result('http://loinc.org', '6301-6', { value: 4.4, unit: '{INR}' });
  await own.update(await chart.create(inr), { ...inr, valueQuantity: { value: 2.4, unit: '{INR}' } });
  await chart.create(result('urn:east:lab', 'C17', { value: 7.1 }));
  await doctor.alerts.setLimits(patient, { limits: { '8867-4': { low: 55, high: 100 } } });
  before = await reading(own);
  const exported = await own.export();
  files.bundle = await joined(exported.stream());
  files.ndjson = await joined(ndjsonOf(exported.standaloneEntries()));
  files.ips = Buffer.from((await exported.summary()).bytes);
});

describe('an export', () => {
  it('is valid FHIR that names the doctor, and a Bundle leaves its resources unchanged', async () => {
    const [bundle, ips] = [JSON.parse(String(files.bundle)), JSON.parse(String(files.ips))];
    const lines = String(files.ndjson)
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    expect([bundle, ips, ...lines].flatMap(fhirPackageErrors)).toEqual([]);
    // Medplum's validator is loaded with the definitions of a few types only.
    const envelopes = bundle.entry.map((one) => ({ ...one, resource: { resourceType: 'Patient' } }));
    const results = lines.filter(({ resourceType }) => resourceType === 'Observation');
    expect([{ ...bundle, entry: envelopes }, ...results].flatMap(medplumErrors)).toEqual([]);
    const { resource, author } = await entryWith(owner.chart(), 'zqhers');
    expect(bundle.entry.map((one) => one.resource)).toContainEqual(resource);
    expect(lines.find(({ code }) => code?.text === 'zqhers').meta).toMatchObject(RESTRICTED);
    for (const file of Object.values(files)) expect(String(file)).toContain(author!.name);
  });

  it.each(['bundle', 'ndjson'])('as a %s gives her new account the same chart', async (format) => {
    expect(before).toMatchObject({ withheld: 'zqdoctors zqhers zqsource', corrections: 3 });
    expect(before.values.join()).toMatch(/^INR 4.4[^,]*,Potassium 7.1.*critical/);
    expect(await owner.chart().import(files[format])).toMatchObject({ stored: 0 });

    const { patient, own, doctors } = await newAccount();
    const report = await own.import(files[format]);
    expect(report).toMatchObject({ rejected: 0, rejectedByCode: { 'alert-limits': 1 } });
    expect(JSON.stringify(report.skipped)).toMatch(/< 55 .*> 100/);
    expect(await reading(doctors)).toEqual(before);
    expect(await everyWord(await shareOf(patient))).toBe('zqlifted');

    const hers = await entryWith(own, 'zqhers');
    expect(hers).toMatchObject({ isImported: true, author: { kind: 'patient' } });
    await expect(doctors.stopWithholding(hers)).rejects.toMatchObject({ reason: 'withheld-by-patient' });
    await doctors.stopWithholding(await entryWith(own, 'zqdoctors'));
    await own.stopWithholding(hers);
    await own.import(files[format]);
    const again = await download(own);
    expect(String(again)).toContain('{"url":"claimed","valueBoolean":true}');
    const third = await newAccount();
    await third.own.import(again);
    expect(await reading(third.own)).toEqual({ ...before, withheld: 'zqsource' });
  });

  it('is withheld when a doctor imports it, and becomes her restriction when she does', async () => {
    const { own, doctors } = await newAccount();
    await doctors.import(files.bundle);
    expect(await reading(doctors)).toEqual({ ...before, withheld: 'zqdoctors zqhers zqlifted zqsource' });
    const hers = await entryWith(own, 'zqhers');
    await doctors.stopWithholding(hers, { dryRun: true });
    expect(await own.import(files.bundle)).toMatchObject({ stored: 0 });
    await expect(doctors.stopWithholding(hers)).rejects.toMatchObject({ reason: 'withheld-by-patient' });

    const together = await own.withhold(await entryWith(own, 'Oxycodone'), { dryRun: true });
    expect(together.entries).toHaveLength(2);
    const corrections = (await doctors.search()).entries.filter(({ corrects }) => corrects);
    for (const one of corrections)
      await (one.resource.resourceType === 'Observation'
        ? doctors.acceptCorrection(one)
        : doctors.rejectCorrection(one));
    const answered = await reading(doctors);
    expect(answered.corrections).toBe(0);
    expect(answered.values.join()).toMatch(/^INR 2.4[^,]*,Potassium/);
    expect(answered.lines.join()).not.toContain('40 mg');
    const allergy = await entryWith(doctors, 'Penicillin');
    await doctors.update(allergy, { ...allergy.resource, criticality: 'high' });
    await doctors.stopMedication(await entryWith(doctors, 'Oxycodone'));
    expect((await reading(doctors)).lines.join()).toContain('Stopped: Oxycodone');
  });

  it('names the doctor to a colleague and nobody to a study, and has no withheld entry for either', async () => {
    const { network } = clinic;
    const { name } = (await entryWith(owner.chart(), 'zqhers')).author!;
    const researcher = await registerAndApprove(network, 'rosa', 'researcher');
    const { patient, own } = await newAccount();
    await own.import(files.bundle);
    for (const sharer of [owner, patient]) {
      const [colleagues, studies] = [await shareOf(sharer), await shareOf(sharer, researcher)];
      expect(String(await download(colleagues))).toContain(name);
      const exported = await studies.export();
      const text = String(await joined(exported.stream())) + Buffer.from((await exported.summary()).bytes);
      expect(text).not.toContain(name);
      expect(wordsIn(String(await download(colleagues)) + text)).toBe('zqlifted');
    }
  });

  it('keeps the restrictions and corrections in an emergency', async () => {
    const { network, bob } = clinic;
    const request = { patient: owner.keys.id, reason: 'ETREAT', text: 'unconscious', lifetimeMs: 3_600_000 };
    const { emergency } = await bob.emergencies.request(request);
    await administratorsAt(network, 1)[0].emergencies.countersign(emergency);
    const { entry } = await (await bob.chart({ emergency }).export()).bundle();
    const described = (word: string) =>
      JSON.stringify(
        entry.find(
          ({ resource }) =>
            resource.resourceType !== 'Composition' && JSON.stringify(resource).includes(word),
        ),
      );
    expect(described('zqhers')).toContain('"code":"R"');
    expect(described('40 mg')).toContain('correctionOf');
    expect(JSON.stringify(entry.find(({ resource }) => resource.resourceType === 'Composition'))).toContain(
      '"code":"R"',
    );
  });
});

it('warns in the export of a share whose only entry, an allergy, is withheld', async () => {
  const { patient, own } = await newAccount();
  const { recordId } = await own.create({ resourceType: 'AllergyIntolerance', code: { text: 'Latex' } });
  await own.withhold(recordId);
  const terms = { categories: ['allergy'], expiresAtMs: clinic.network.timeMs + DAY_MS };
  const { grant } = await patient.chart().share({ delegate: clinic.bob.keys.id, ...terms });
  const text = (await download(clinic.bob.chart({ grant }))).toString();
  expect(text).toMatch(/allergies[^"]* may be incomplete/i);
  expect(text).not.toContain('Latex');
  expect(medplumErrors(JSON.parse(text))).toEqual([]);
});
