/** Stories of bugs that were fixed. Each patient has several, because a patient costs more than a fact. */
import { expect, it } from 'vitest';
import { describeFinding, play } from './play.ts';
import { parseStory } from './story.ts';

const STORIES = {
  zoe: [
    // A repeated PUT undid a doctor's correction, or brought back what she had marked as entered in error.
    'new creatinine 130 9h by fhir-update; withdraw creatinine by form; resend creatinine by fhir-update',
    'new sodium 118 5h by fhir-transaction; correct sodium 138 by sdk; resend sodium by fhir-transaction',
    'new ct #1 5h by fhir-message; withdraw ct by sdk; resend ct by fhir-message',
    'new progress #1 5h by fhir-update; withdraw progress by sdk; resend progress by fhir-update',
    // A doctor's correction of an imported correction brought back the first value.
    'new crp 1 1h by hl7-file; correct crp 3 by hl7-file; correct crp 380 by sdk',
    // A cancellation missed the results of an order that had followed one of another kind in its file.
    'new echo #1 9h by hl7-file withdrawal:order-cancelled order:second; withdraw echo by hl7-file',
    // A weight without a code was not among the latest values if it was sent as text.
    'new weight 70 2h by nightly-import code:none value:text-with-unit',
    // An unknown test that was filed as a procedure had no mark, although nothing had judged its value.
    'new spinal-glucose 0.8 14h by fhir-message value:approximate category:procedure',
    // A flagged blood pressure without a category said that it was not checked.
    'new pressure 162/98 2h by fhir-create coding:oid category:none flag:usual',
    // The table of results had a test twice if its sender gave it no standard category.
    'new tsh 46 2h by fhir-create category:text',
    // A laboratory's glucose was stored as a meter's, without its range.
    'new glucose 9 5h by table headings:german; new glucose.2 2.1 77h by table layout:range-bounds value:text-with-unit',
    // In `$lastn`, a fetus's heart rate displaced its mother's.
    'new pulse 66 50h by fhir-create; new pulse.2 152 2h of fetus by fhir-create',
    // A table's `.34` was a text, and its range `.51-1.02` had no lower bound.
    'new lithium 0.25 1h by table number:no-leading-zero',
    // A trend left out the results that were contained in their reports.
    'new platelets 120 130d by pull panel:contained; new platelets.2 85 9h by table',
    // The simulator took the day of her birth in a letter for a value.
    'new inr 5 by table digits:two; new inr.2 0.9 20d by cda-file range-text:bis name:2',
    // A search did not find a vital sign by the name that its table gave it.
    'new breathing 32 3h by table name:2',
    // A feed dated a result by its analysis if the same message had come in a file.
    'new kinase 450 5d by hl7-file observed:at-analysis; copy kinase by hl7',
    // A laboratory's own critical flag raised an alert only over HL7.
    'new ferritin 2400 3h by fhir-create flag:critical-letter; new egfr 12 3h by table flag:panic-letter',
    'new hba1c 12 3h by hl7 flag:bare-c',
    // A test that was filed as an examination was not listed for review.
    'new covid #2 3h by fhir-create category:exam',
    // A specimen in OBR-15.3 and a range with components were not read.
    'new urine-potassium 61 3h by hl7 specimen:obr-text; new alt 70 3h by hl7 range-text:components',
  ],
  marijke: [
    // A specimen's number without a range had no mark if it was filed as a procedure.
    'new urine-potassium 150 3h by fhir-create range:none category:procedure specimen:named',
    // The simulator searched for the words of a name one by one, which no page does.
    'new crp 300 50h by sdk name:3 panel:contained',
    // The last note was an older one if the newest came from another system.
    'new progress #1 20d by sdk; new telephone #1 5d by hl7; new consultation #1 30h by pull text:html',
    'new procedure #1 5h by nightly-import; delete procedure by nightly-import',
    'new home-visit #1 2h of husband by nightly-import',
    // A twin's given name was taken for a title before a family name of several words.
    'new egfr 90 3h of twin by table about:nested; new tsh 46 3h of twin by table about:title',
    'new sodium 130 3h by table about:nested person:first-given',
    // A report did not say that a result inside it was not checked.
    'new kinase 450 20d by fhir-transaction panel:contained value:approximate',
    'new calcium 3.4 5h by fhir-create unit:second unit-text:none panel:contained',
    // The simulator dropped an impression's flag, and knew an archived report only by its words.
    'new cytology #1 5d by fhir-transaction text:impression flag:abnormal; copy cytology by hl7',
    'new ct #1 9h by fhir-update coding:no-text name:2 text:impression; correct ct #2 by fhir-update',
    // The simulator wrote a grouped `23.500` as a number, which made it 23.5.
    'new leukocytes 23.5 140h by table unit:second number:thousands-point layout:ref-bounds file:json',
    'new leukocytes.2 7.4 3h by hl7-file unit:second range:none',
    'new platelets 120 3h by table unit:second number:thousands-point file:xlsx',
  ],
  // What release 0.9.0 got wrong
  niamh: [
    'new tsh 46 30h by fhir-update; new potassium 5.7 2h by hl7; new haemoglobin 90 2h by pull unit:second',
    'new histology #2 14h by fhir-create; new ct #1 9h by hl7',
    'new egfr 12 5d by pull value:approximate',
    'new inr 6.2 20h by fhir-create range:to-999',
    'new sodium 118 3h by hl7 units:local-first',
    'new leukocytes 0.6 5d by hl7 unit:second number:thousands-point',
    'new kinase 41000 3h by fhir-create digits:three-in-range range-text:hyphen',
    'new calcium 3.4 3h by hl7 person:passport number-of:another-system',
    'new alt 70 14h by nightly-pull; delete alt by nightly-pull',
    'new worry #1 by form; new advice #1 50h by pull',
    'new codeine #1 of husband by nightly-import',
    'new troponin 52 2h of twin by table about:names-only; new crp 110 5h of husband by table about:nested-user',
  ],
  // What few drawn stories have
  helen: [
    'new progress #1 by form; new telephone #1 5d by fhir-create',
    'new question #1 by form; new advice #1 130d by pull',
    'new ferritin 2400 3h by hl7 flag:critical-by-laboratory',
    'new potassium 4.4 5h by fhir-message coding:local-first; correct potassium 5.7 by fhir-message; stale potassium by fhir-message',
    'new sodium 130 5h by hl7; stale sodium 141 by hl7',
    'new glucose 9 30h by table; new spinal-glucose 1.4 2h by table specimen:column',
    'new pulse 152 1h of fetus by fhir-create; new weight 70 2h by gateway unit:second',
    'new penicillin #1 by form severity:severe; new latex #1 3h by hl7; stop latex by hl7',
    'new epilepsy #1 5d by fhir-update verification:provisional',
    'new warfarin #1 5d by fhir-update dosage:as-needed; correct warfarin #2 by form',
    'new ramipril #1 5d by fhir-file; stop ramipril by fhir-file',
    'new metformin #1 5d by pull drug:referenced; delete metformin by pull',
    'new consultation #1 20d by cda-file time:auckland',
    'new methotrexate #1 5d by sdk; stop methotrexate by sdk',
    'new crp 380 3h by hl7 bound:strict; new histology #1 3h by fhir-create',
    'new inr 3 5h by fhir-file; correct inr 1 by fhir-file',
    // Once the chart also had her married name, a twin's name was taken for a nickname.
    'new breathing 17 3h by nightly-import person:married; new saturation 82 2h of twin by table about:nested-user',
    // An eGFR that was sent as text was not read with its shortened unit.
    'new egfr 75 2h by fhir-update unit-text:3 value:text-with-unit',
    // A range of "150 000,000" began at 150 million.
    'new platelets 330 by table unit:second number:thousands-space digits:three',
    // "Creatine Kinase, Total" raised no alert.
    'new kinase 41000 5d by table name:3',
    // A critical number raised no alert without its unit, or under a name that a table did not know.
    'new haemoglobin 58 2h by fhir-create unit-text:none; new calcium 3.4 2h by hl7 code:local unit-text:none',
    'new leukocytes 0.6 2h by table name:4',
    // An examination without a range was on no list, and a message with a new name and number was parked.
    'new hba1c 12 3h by fhir-create category:exam range:none',
    'new lithium 2.1 3h by hl7 person:married number-of:another-system',
    // An unknown test under "Parameter" was refused if its range had two columns.
    'new troponin 52 5h by table headings:german layout:two-bounds name:2',
  ],
};

const MOVES = [
  // A second specimen, or a failed sample, replaced the result before it.
  'new swab #2 5h by hl7 flag:usual; new swab.2 #1 5h by hl7',
  'new potassium 6.4 9h by fhir-create; new potassium-failed #1 9h by fhir-create',
  // A report whose finding came in a call of its own was on no list.
  'new histology #1 20d by pull pieces:main-last',
  // A further part of a report, or its signature, removed the first part.
  'new ct #1 5h by hl7 part:other-specimen-last; new echo #1 5h by hl7 status:preliminary part:signature',
  // A withheld medicine was shared again under another spacing, or after its first prescription was erased.
  'new sertraline #1 by sdk author:patient; withhold sertraline by sdk; new sertraline.2 #2 by fhir-update name:2',
  'erase sertraline by sdk; new sertraline.3 #3 by fhir-update',
  // Undoing an import erased the name of a medicine whose dose a doctor had changed.
  'new warfarin #1 20h by fhir-file author:patient drug:referenced; correct warfarin #2 by sdk; undo warfarin by sdk',
  // Her baby's prescription was taken for hers.
  'new ramipril #1 2h of baby by fhir-file',
  // The inbox showed the old value in a report whose result had been corrected to an urgent one.
  'new glucose 4.6 50h by hl7; correct glucose 2.1 by hl7',
  // The banner lacked a reaction that had no grade, beside a severe one.
  'new latex.2 #1 50h by hl7; new latex #2 50h by hl7 severity:severe',
  // An added reaction replaced the one that AL1 had listed.
  'new peanut #2 50h by hl7 segment:al1-with-diagnosis; new peanut.2 #1 50h by hl7',
  // `$lastn` took a weight of 64.0 for a result without a value, and returned the older one too.
  'new weight.2 70 by nightly-pull unit:second; new weight 64 by nightly-pull',
];

it.each(Object.entries(STORIES))("every place shows %s's facts as they are", async (patient, stories) => {
  const { findings } = await play(parseStory([patient, ...stories].join('; ')));
  expect(findings.map(describeFinding)).toEqual([]);
});

it('keeps near twins, facts in pieces and what the patient has done to them', async () => {
  const { findings } = await play(parseStory(['marijke', ...MOVES].join('; ')));
  expect(findings.map(describeFinding)).toEqual([]);
});
