/** Files that a release imports first, and the current code again. See "Correcting an importer" in CONTRIBUTING.md. */
import { readdirSync, readFileSync } from 'node:fs';
import { zipSync } from 'fflate';
import type { Resource } from '#client/clinical';
import type { ImportOptions } from '#client/sdk';
import { parseImportOptions } from '../../../../cli/commands/import/options.ts';
import { IMPORT_INPUTS } from '../../clinical/import/import-inputs.ts';

export interface ReimportCase {
  readonly name: string;
  readonly file: string;
  readonly content: string | Uint8Array;
  /** Default: times are in UTC. */
  readonly options?: ImportOptions;
  /** The answers to questions that earlier releases did not ask. */
  readonly answers?: ImportOptions;
  /** What is imported the second time, if it differs, such as a message with a new control id. */
  readonly resent?: string;
  /** The number of entries that 0.6.0 left out, and that the second import therefore adds. */
  readonly gains?: number;
}

export interface Conversion extends ReimportCase {
  /** Describes an entry, or returns undefined for one that does not matter. */
  readonly show: (resource: Resource) => unknown;
  /** What `show` gives, in any order, after an import into an empty chart. */
  readonly shown: readonly unknown[];
  /** The last release that converted it wrongly, if that is later than 0.6.0. */
  readonly changedAfter?: string;
}

const TIME = '2024-04-12T10:15:00Z';
const quantity = ({ valueQuantity }) => valueQuantity?.value;

/** One file of each format, and the input of every corrected conversion. */
export const CONVERSIONS: readonly Conversion[] = [
  {
    name: 'a table',
    file: 'diary.csv',
    content: `Date,Pulse,Mood\n${TIME},61,calm\n`,
    show: quantity,
    shown: [61],
  },
  {
    name: 'a table with a fraction in a comment',
    changedAfter: '0.7.0',
    file: 'results.csv',
    content: `Date,Test,Result,Unit,Comment\n${TIME},INR,3.9,,Reduce warfarin to 2½ mg\n`,
    show: ({ valueQuantity, note }) => valueQuantity && note[0].text,
    shown: ['Reduce warfarin to 2½ mg'],
  },
  {
    name: 'a table with powers and fractions in its names',
    changedAfter: '0.7.0',
    file: 'results.csv',
    content: `Date,Test,Result\n${TIME},WBC (10⁹/L),5\n${TIME},Glucose 1½ h (mmol/L),7\n${TIME},Colonies (10⁵ CFU/mL),2\n`,
    show: ({ code, valueQuantity }) => valueQuantity && [code.text, valueQuantity.unit].join(),
    shown: ['WBC,10⁹/L', 'Glucose 1½ h,mmol/L', 'Colonies (10⁵ CFU/mL),'],
  },
  {
    name: 'a table with dates of collection and of the result',
    changedAfter: '0.7.0',
    file: 'results.csv',
    content: `Test,Value,Unit,Collected Date,Result Date\nPotassium,6.9,mmol/L,04/17/2024 11:18 AM,04/23/2024\nPotassium,4.2,mmol/L,04/20/2024 09:00 AM,04/20/2024\n`,
    show: ({ valueQuantity, effectiveDateTime }) =>
      valueQuantity && [valueQuantity.value, effectiveDateTime].join(' '),
    shown: ['6.9 2024-04-17T11:18:00Z', '4.2 2024-04-20T09:00:00Z'],
  },
  {
    name: 'two reports with dates of collection and of issue',
    changedAfter: '0.7.0',
    file: 'results.csv',
    content: ['03', '04']
      .map(
        (month) =>
          `Collected Date: 2024-${month}-13\nReport Date: 2024-${month}-15\nTest,Result\nSodium,1${month}\n`,
      )
      .join(''),
    show: ({ effectiveDateTime }) => effectiveDateTime,
    shown: ['2024-03-13', '2024-04-13'],
  },
  {
    name: 'a table with a symptom beside a glucose',
    file: 'diary.csv',
    content: `Date,Blood glucose (mmol/L),Symptoms\n${TIME},2.1,cold sweat\n`,
    show: ({ code, valueQuantity }) => valueQuantity && JSON.stringify(code).includes('sweat'),
    shown: [false],
  },
  {
    name: 'a table with a diagnosis beside a potassium',
    file: 'results.csv',
    content: `Date,Test,Result,Unit,Indication\n${TIME},Potassium,7.1,mmol/L,fluid overload\n`,
    show: ({ code, valueQuantity }) => valueQuantity && code.text,
    shown: ['Potassium'],
  },
  {
    name: 'a table with a panel before its tests',
    file: 'results.csv',
    content: `Date,Test,Component,Result,Unit\n${TIME},BMP,Potassium,7.1,mmol/L\n${TIME},BMP,Sodium,140,mmol/L\n`,
    show: ({ code, valueQuantity }) => valueQuantity && code.text,
    shown: ['Potassium', 'Sodium'],
  },
  {
    name: 'a table with a panel of uncommon tests',
    answers: { lines: { 'Allergy panel': 'ignore' } },
    changedAfter: '0.9.0',
    file: 'results.csv',
    content: `Date,Test,Component,Comparator,Result,Unit,Range\n${TIME},Allergy panel,Birch IgE,<,0.1,kU/L,0-0.35\n${TIME},Allergy panel,Cat IgE,,5,kU/L,0-0.35\n`,
    show: ({ code, valueQuantity }) => valueQuantity && code.text,
    shown: ['Birch IgE (Allergy panel)', 'Cat IgE (Allergy panel)'],
  },
  {
    name: 'a table with a column of comparators',
    file: 'results.csv',
    content: `Date,Test,Operator,Result,Unit\n${TIME},CRP,<,5,mg/L\n`,
    show: ({ valueQuantity }) => valueQuantity?.comparator,
    shown: ['<'],
  },
  {
    name: 'a list with a birth date before the visit',
    file: 'visits.json',
    content: '[{"birth":{"date":"1960-01-20"},"visit":{"date":"2024-03-13"},"pulse":60}]',
    show: ({ effectiveDateTime }) => effectiveDateTime,
    shown: ['2024-03-13'],
  },
  {
    name: 'a table with half pounds beside stones',
    file: 'results.csv',
    content: `Date;Weight (st);Weight (lb)\n${TIME};12;4,5\n`,
    show: ({ valueQuantity }) => (valueQuantity?.value > 70 ? Math.round(valueQuantity.value) : undefined),
    shown: [78],
  },
  {
    name: 'a table with a type before its parameters',
    file: 'results.csv',
    content: `Date,Type,Parameter,Value,Unit,Range\n${TIME},Lab,Potassium,7,mmol/L,3-5\n`,
    show: ({ code, valueQuantity }) => valueQuantity && code.text,
    shown: ['Potassium'],
  },
  {
    name: 'a table with one status for several dates',
    file: 'results.csv',
    content: `Test,Unit,2024-03-13,${TIME},Status\nPotassium,mmol/L,4,7,High\n`,
    show: ({ valueQuantity, interpretation = [] }) =>
      valueQuantity && `${valueQuantity.value} ${interpretation.length}`,
    shown: ['4 0', '7 1'],
  },
  {
    name: 'a result with a list of flags',
    file: 'results.json',
    content: `[{"date":"${TIME}","parameter":"Glucose","result":300,"unit":"mg/dL","range":"70-99","flags":[{"code":"HH"},"A"]}]`,
    show: ({ interpretation }) => interpretation?.[0].text,
    shown: ['HH'],
  },
  {
    name: 'a table with notes before their values',
    file: 'diary.csv',
    content: `Date,Note,Pulse,Note,Pulse\n${TIME},resting,61,running,140\n`,
    show: ({ note, valueQuantity }) => (valueQuantity?.value === 61 ? note[0].text : undefined),
    shown: ['resting'],
  },
  {
    name: 'a table with specimens before their values',
    file: 'results.csv',
    content: `Date,Specimen,Glucose (mmol/L),Specimen,Glucose (mmol/L)\n${TIME},CSF,1.5,Blood,5.5\n`,
    show: ({ code, valueQuantity }) => (valueQuantity?.value === 1.5 ? String(code.text) : undefined),
    shown: ['Glucose (CSF)'],
  },
  {
    name: 'a cumulative report whose second panel has only dates for a heading',
    answers: { lines: { '2024-04-14': 'date' } },
    file: 'results.csv',
    content: 'Test,Unit,2024-03-13\nSodium,mmol/L,140\n\n,,2024-04-14\nHb,g/dL,13\n',
    show: ({ code, effectiveDateTime }) => (code?.text === 'Hb' ? effectiveDateTime : undefined),
    shown: ['2024-04-14'],
  },
  {
    name: 'a report whose second panel has other columns',
    file: 'results.csv',
    content: 'Collected: 2024-03-13\nTest,Result,Unit\nSodium,140,mmol/L\nTest,Unit,Result\nHb,g/dL,13\n',
    show: ({ code, valueQuantity }) => (code?.text === 'Hb' ? String(valueQuantity?.value) : undefined),
    shown: ['13'],
  },
  {
    name: 'a report with its date in the cell beside the label',
    file: 'results.csv',
    content: 'Report date: 2024-04-14\nCollected:,2024-03-13\nTest,Result,Unit\nSodium,140,mmol/L\n',
    show: ({ effectiveDateTime }) => effectiveDateTime,
    shown: ['2024-03-13'],
  },
  {
    name: 'a report with slashes in the date of a column',
    file: 'results.csv',
    content: 'Report date: 2024-04-14\nTest,Unit,13/03/2024\nSodium,mmol/L,140\n',
    show: ({ effectiveDateTime }) => effectiveDateTime,
    shown: ['2024-03-13'],
  },
  {
    name: 'a table with two reports',
    file: 'results.csv',
    content:
      'Collected: 2024-03-13\nTest,Result,Unit\nSodium,140,mmol/L\nCollected: 2024-04-14\nSodium,133,mmol/L\n',
    show: ({ valueQuantity, effectiveDateTime }) =>
      valueQuantity?.value === 133 ? effectiveDateTime : undefined,
    shown: ['2024-04-14'],
  },
  {
    name: 'a table with the unit of a weight beside an INR',
    file: 'diary.csv',
    content: `Date,Weight,Unit,INR\n${TIME},90,kg,2.5\n`,
    show: ({ valueQuantity }) => (valueQuantity?.value === 2.5 ? valueQuantity : undefined),
    shown: [{ value: 2.5 }],
  },
  {
    name: 'a table with a glucose that is flagged as critical',
    file: 'results.csv',
    content: `Date,Parameter,Value,Unit,Range,Flag\n${TIME},Glucose,58,mg/dL,70-99,LL\n`,
    show: ({ valueQuantity, interpretation }) => valueQuantity && String(interpretation?.[0].text),
    shown: ['LL'],
  },
  {
    name: "a table with a glucose under its laboratory's own critical flag",
    changedAfter: '0.9.0',
    file: 'results.csv',
    content: `Date,Parameter,Value,Unit,Range,Flag\n${TIME},Glucose,58,mg/dL,70-99,CL\n`,
    show: ({ valueQuantity, interpretation }) => valueQuantity && String(interpretation?.[0].text),
    shown: ['CL'],
  },
  {
    name: "a table with a laboratory's own critical flag as the status of several dates",
    changedAfter: '0.9.0',
    file: 'results.csv',
    content: 'Test,Unit,2024-03-01,2024-04-01,Status\nFerritin,ug/L,90,2400,CH\n',
    show: ({ valueQuantity, interpretation }) => interpretation && valueQuantity.value,
    shown: [2400],
  },
  {
    name: 'an HL7 specimen in free text',
    changedAfter: '0.9.0',
    file: 'urine.hl7',
    content: resultMessage(['OBX|1|NM|K^Potassium||42|mmol/L|||||F']).replace(
      '101500||||||||',
      '101500||||||||^^Urine',
    ),
    show: ({ valueQuantity, specimen }) => valueQuantity && String(specimen?.display),
    shown: ['Urine'],
  },
  ...[
    ['a title of urine above its date', 'Urine chemistry', 'Potassium (Urine chemistry)'],
    ["a specimen after a sample's number", 'Sample: 1234,Specimen: Urine', 'Potassium (Urine)'],
  ].map(([name, titles, shown]): Conversion => ({
    name: `a table with ${name}`,
    changedAfter: '0.9.0',
    file: 'results.csv',
    content: `${titles}\nCollected: 2024-04-12\nTest,Result,Unit\nPotassium,7.1,mmol/L\n`,
    show: ({ code, valueQuantity }) => valueQuantity && String(code.text),
    shown: [shown],
  })),
  ...[
    ['heading', `Date,Sodium (mmol/L),Urea (mmol/L),Potassium (urine/24h) (mmol/L)\n${TIME},140,5,45\n`],
    ['row', `Date,Test,Result\n${TIME},Sodium (mmol/L),140\n${TIME},Potassium (urine/24h) (mEq/L),45\n`],
  ].map(([place, content]): Conversion => ({
    name: `a table with a specimen that looks like a unit, in a ${place}`,
    changedAfter: '0.9.0',
    file: 'results.csv',
    content,
    show: ({ code, valueQuantity }) => (valueQuantity?.value === 45 ? code.text : undefined),
    shown: ['Potassium (urine/24h)'],
  })),
  ...[
    ['heading', 'Datum,Uhrzeit am Mittag,Puls\n2024-04-12,12:30,61\n'],
    ['cell', 'Datum,Uhrzeit,Tageszeit,Puls\n2024-04-12,12:30,am Mittag,61\n2024-04-12,7:30,abends,70\n'],
  ].map(([place, content]): Conversion => ({
    name: `a table with a German noon in a ${place}`,
    changedAfter: '0.9.0',
    file: 'diary.csv',
    content,
    show: ({ valueQuantity, effectiveDateTime }) =>
      valueQuantity?.value === 61 ? effectiveDateTime : undefined,
    shown: ['2024-04-12T12:30:00Z'],
  })),
  {
    name: 'a table with a glucose that has a range',
    changedAfter: '0.9.0',
    file: 'results.csv',
    content: `Date,Parameter,Value,Unit,Range\n${TIME},Glucose,162,mg/dL,70-99\n`,
    show: ({ valueQuantity, referenceRange }) => valueQuantity && String(referenceRange?.[0].text),
    shown: ['70-99'],
  },
  {
    name: 'a table with a glucose that has a range, in a panel that mentions a fluid',
    changedAfter: '0.9.0',
    file: 'results.csv',
    content: `Date,Parameter,Value,Unit,Range,Panel\n${TIME},Glucose,162,mg/dL,70-99,Fluid balance\n`,
    show: ({ valueQuantity, referenceRange }) => valueQuantity && String(referenceRange?.[0].text),
    shown: ['70-99'],
  },
  {
    name: 'a table with unknown units',
    file: 'scale.csv',
    content: `Date,Weight\n${TIME},81.4 kg(s)\n${TIME},82 кг\n${TIME},80000 g\n${TIME},79000 gram(s)\n${TIME},83 cm\n`,
    options: { units: [{ measure: 'Weight', unit: 'kg' }] },
    gains: 3,
    show: quantity,
    shown: [81.4, 82, 80, 79],
  },
  {
    name: 'a culture with a denied trait',
    file: 'culture.hl7',
    content: resultMessage([
      'OBX|1|CE|ORG^Organism||^E. coli||||||F',
      'OBX|2|ST|AMP^Ampicillin||R||||||F',
      'OBX|3|CE|ORG^Organism||^S. aureus, MRSA not detected||||||F',
      'OBX|4|ST|VAN^Vancomycin||S||||||F',
    ]),
    show: ({ derivedFrom, valueString }) => (valueString === 'S' ? derivedFrom[0].display : undefined),
    shown: ['S. aureus, MRSA not detected'],
  },
  {
    name: 'an Apple Health export',
    file: 'export.xml',
    content:
      '<HealthData locale="en_GB"><Record type="HKQuantityTypeIdentifierBodyMass" sourceName="Scale" unit="kg" startDate="2024-04-12 10:15:00 +0000" endDate="2024-04-12 10:15:00 +0000" value="71"/></HealthData>',
    show: quantity,
    shown: [71],
  },
  {
    name: 'an Android pulse interval',
    file: 'upload.json',
    content:
      '{"app_version":"1","timestamp":"2024-04-12T11:00:00Z","heart_rate":[{"time":"2024-04-12T10:15:00Z","avg":80,"min":35,"max":170,"bpm":80}]}',
    show: quantity,
    shown: [35, 170],
  },
  {
    name: 'an ECG with decimal commas',
    file: 'ecg.csv',
    content:
      'Datum,2024-04-12 10:15:00 +0000\nKlassifizierung,Sinusrhythmus\nMessrate,"511,562 Hertz"\n\n57,992\n-6,1\n\u221212,7\n3\n',
    show: ({ component }) =>
      component?.map(({ valueSampledData: { period, data } }) => `${period.toFixed(2)} ms: ${data}`),
    shown: ['1.95 ms: 58 -6 -13 3'],
  },
  {
    name: 'a table in degrees C',
    changedAfter: '0.8.0',
    file: 'diary.csv',
    content: `Date,Temperature (degrees C)\n${TIME},38.5\n`,
    options: { columns: { 'Temperature (degrees C)': 'temperature' } },
    show: quantity,
    shown: [38.5],
  },
  {
    name: 'an ECG with symptoms',
    changedAfter: '0.8.0',
    file: 'ecg.csv',
    content:
      'Recorded Date,2024-04-12 10:15:00 +0000\nClassification,Sinus Rhythm\nSymptoms,Fainting,Fatigue\nSample Rate,512 hertz\n\n1.5\n2.5\n',
    show: ({ component, note }) => component && note?.[0].text,
    shown: ['Symptoms: Fainting, Fatigue'],
  },
  {
    name: 'DSTU2 XML with two family names',
    changedAfter: '0.10.0',
    file: 'relative.xml',
    content: `<Practitioner xmlns="http://hl7.org/fhir"><id value="p"/><name><family value="Garcia"/><family value="Lopez"/><given value="Ana"/></name></Practitioner>`,
    show: ({ resourceType, name }) =>
      resourceType === 'Practitioner' ? [name[0].family].flat().join(' ') : undefined,
    shown: ['Garcia Lopez'],
  },
  {
    name: 'a table with the status F',
    changedAfter: '0.10.0',
    file: 'results.csv',
    content: `Date,Test,Result,Unit,Status\n${TIME},Sodium,140,mmol/L,F\n`,
    show: ({ valueQuantity, status, interpretation = [] }) =>
      valueQuantity && [status, ...interpretation].join(),
    shown: ['final'],
  },
  {
    name: 'DSTU2 XML with two dosages',
    file: 'order.xml',
    content: `<MedicationOrder xmlns="http://hl7.org/fhir"><id value="m"/><dateWritten value="${TIME}"/><status value="active"/><medicationCodeableConcept><text value="Prednisolone"/></medicationCodeableConcept><dosageInstruction><text value="40 mg"/></dosageInstruction><dosageInstruction><text value="then 5 mg"/></dosageInstruction></MedicationOrder>`,
    show: ({ dosageInstruction }) => dosageInstruction && [dosageInstruction].flat().map(({ text }) => text),
    shown: ['40 mg', 'then 5 mg'],
  },
  {
    name: 'a CDA letter',
    file: 'letter.xml',
    content:
      '<ClinicalDocument xmlns="urn:hl7-org:v3"><title>Letter</title><effectiveTime value="20240412101500+0000"/><component><structuredBody><component><section><title>Plan</title><text><list><item><caption>week 2</caption>5 mg</item></list></text></section></component></structuredBody></component></ClinicalDocument>',
    show: ({ content }) => content?.[0].attachment.title,
    shown: ['Letter'],
  },
  {
    name: 'a picture in an archive',
    file: 'scans.zip',
    content: zipSync({ 'scan 2024-04-12.png': Uint8Array.of(0x89, 0, 1) }),
    show: ({ content }) => content?.[0].attachment.contentType,
    shown: ['image/png'],
  },
  {
    name: 'FHIR JSON',
    file: 'glucose.json',
    content: `{ "resourceType": "Observation", "id": "g", "status": "final", "code": { "text": "Glucose" }, "valueQuantity": { "value": 31 }, "effectiveTiming": { "repeat": { "boundsPeriod": { "start": "${TIME}" } } } }`,
    show: quantity,
    shown: [31],
  },
  {
    name: 'FHIR XML',
    file: 'glucose.xml',
    content: `<Observation xmlns="http://hl7.org/fhir"><id value="g"/><text><status value="generated"/><div xmlns="http://www.w3.org/1999/xhtml">"low"</div></text><status value="final"/><code><text value="Glucose"/></code><effectiveDateTime value="${TIME}"/><valueQuantity><value value="31"/></valueQuantity></Observation>`,
    show: quantity,
    shown: [31],
  },
  {
    name: 'an HL7 unit in the alternate components, resent under a new control id',
    file: 'unit.hl7',
    content: resultMessage(['OBX|1|NM|2345-7^Glucose^LN||31|^^^mg/dL^^L|||||F']),
    resent: resultMessage(['OBX|1|NM|2345-7^Glucose^LN||31|^^^mg/dL^^L|||||F'], 'M2'),
    show: ({ valueQuantity }) => valueQuantity && String(valueQuantity.unit),
    shown: ['mg/dL'],
  },
  {
    name: 'an HL7 unit under a local code, resent under a new control id',
    changedAfter: '0.9.0',
    file: 'unit.hl7',
    content: resultMessage(['OBX|1|NM|2823-3^Potassium^LN||7.1|MMOL^mmol/L^L^mmol/L^^UCUM|3.5-5.1||||F']),
    resent: resultMessage(
      ['OBX|1|NM|2823-3^Potassium^LN||7.1|MMOL^mmol/L^L^mmol/L^^UCUM|3.5-5.1||||F'],
      'M2',
    ),
    show: ({ valueQuantity }) => valueQuantity && String(valueQuantity.unit),
    shown: ['mmol/L'],
  },
  {
    name: 'an HL7 specimen as one coded value, with a line break in capitals',
    changedAfter: '0.9.0',
    file: 'urine.hl7',
    content: resultMessage(['OBX|1|FT|MC^Microscopy||Casts\\.BR\\No cells||||||F']).replace(
      '101500||||||||',
      '101500||||||||U^Urine',
    ),
    show: ({ valueString, specimen }) => valueString && [specimen.display, valueString].join(': '),
    shown: ['Urine: Casts\nNo cells'],
  },
  {
    name: 'HL7 files that were split wrongly or called damaged',
    file: 'files.hl7',
    content: resultMessage(
      [
        ...['%PDF-1.4\n', `\u00FF\u00D8\u00FF%%EOF`, `%PDF-1.4\n%%EOF${' '.repeat(2_000)}`].map(
          (part) => `^AP^PDF^Base64^${btoa(part)}`,
        ),
        '^TEXT^RTF^A^{\\E\\rtf1 No ',
        '^TEXT^RTF^A^mass}',
        '^TEXT^^No fracture',
      ].map((value) => `OBX||ED|REP^Report||${value}||||||F`),
    ),
    show: ({ presentedForm }) => presentedForm?.map(({ contentType }) => contentType).join(' '),
    shown: ['application/pdf application/pdf application/rtf text/plain'],
  },
  {
    name: 'an HL7 laboratory order whose name ends in CT',
    file: 'swab.hl7',
    content: resultMessage(['OBX|1|ST|CT^Chlamydia||Detected||||||F']).replace('Panel', 'GC/CT'),
    show: ({ valueString, category }) => valueString && category[0].coding[0].code,
    shown: ['laboratory'],
  },
  {
    name: 'an HL7 message with a warning',
    file: 'result.hl7',
    content: resultMessage(['OBX|1|NM|2345-7^Glucose^LN||31|mg/dL||ZZ|||F']),
    show: quantity,
    shown: [31],
  },
  ...[
    ['collected at 2400', '20240412101500', '202404112400'],
    ['collected at a time of 16 digits', '20240412101500', '2024041210150012'],
    ['observed at 2400', 'dL|||||F', 'dL|||||F|||202404112400'],
  ].map(([name, usual, sent]) => ({
    name: `an HL7 result that was ${name}`,
    changedAfter: '0.10.0',
    file: 'time.hl7',
    content: resultMessage(['OBX|1|NM|2345-7^Glucose^LN||31|mg/dL|||||F']).replace(usual, sent),
    show: quantity,
    shown: [31],
  })),
];

const HL7_FIXTURES = new URL('../../../fixtures/hl7/', import.meta.url);

/** The files of the importers' own tests. */
export const FIXTURES: readonly ReimportCase[] = [
  ...IMPORT_INPUTS.filter(
    ({ stored, leftOut = [] }) => stored.length > 0 && !leftOut.join().includes('breaks-off'),
  ).map(({ answers = [], ...input }) => ({
    ...input,
    options: optionsOf(answers),
    // These tests give every table a zone, which an unknown one in a cell may contradict.
    answers: { lines: { ...optionsOf(answers).lines, 'time zone: CST': 'ignore' } },
  })),
  {
    name: 'an HL7 admission with a local critical flag',
    file: 'admission.hl7',
    content: resultMessage(['OBX|1|NM|2345-7^Glucose^LN||31|mg/dL||CL|||F']).replace('ORU^R01', 'ADT^A08'),
  },
  {
    name: 'an HL7 correction for a second container',
    file: 'tubes.hl7',
    content: [['1F', '2F'], ['2C']]
      .map((tubes, i) =>
        resultMessage([], `M${i}`)
          .replace('ORU^R01', 'OUL^R21')
          .replace(
            /OBR.*/s,
            tubes
              .map(
                ([n, status]) =>
                  `SAC|||S${n}\rOBR|1|||T${n}|||202404120800\rOBX|1|NM|T${n}||${i}||||||${status}\r`,
              )
              .join(''),
          ),
      )
      .join(''),
  },
  {
    name: 'a second timed HL7 specimen beside the final first one',
    file: 'timed.hl7',
    content: [['08P'], ['08F', '09F']]
      .map((specimens, i) =>
        resultMessage([], `M${i}`).replace(
          /OBR.*/s,
          specimens
            .map(
              (one) =>
                `OBR|1||A1|GLU|||20240412${one.slice(0, 2)}00\rOBX|1|NM|GLU||${one[1]}|mmol/L|||||${one[2]}\r`,
            )
            .join(''),
        ),
      )
      .join(''),
  },
  ...readdirSync(HL7_FIXTURES)
    .filter((file) => file.endsWith('.hl7'))
    .map((file) => ({ name: file, file, content: readFileSync(new URL(file, HL7_FIXTURES)) })),
];

function optionsOf(flags: readonly string[]): ImportOptions {
  const list = (name: string) => flags.filter((_, i) => flags[i - 1] === `--${name}`);
  const text = (name: string) => list(name)[0];
  return parseImportOptions({ list, text, choice: text });
}

export function resultMessage(results: readonly string[], controlId = 'M1'): string {
  return [
    `MSH|^~\\&|LAB|EAST|||20240412120000+0000||ORU^R01|${controlId}|P|2.5.1`,
    'PID|1||7^^^EAST^MR||Lund^Signe||19700203',
    'OBR|1||A1|P^Panel|||20240412101500|||||||||||||||20240412113000|||F',
    ...results,
    '',
  ].join('\r');
}
