/** A result has the same effect on the worklist by every route. Numbers are written as laboratories write them. */
import { describe, expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { at, type Resource } from '#client/clinical';
import { World } from '../../../sim/lifetimes/world.ts';
import { releasedClient, releasedSdk } from '../../../support/released-programs.ts';
import { hl7Time } from '../support/hospital.ts';
import { changed, openRoutes, report, result, ROUTES, type Fact, type Outcome } from './result-routes.ts';
import { add, ago, blankDevice, listed, potassium } from './support.ts';

const POTASSIUM = ['2823-3', 'Potassium'] as const;
const HAEMOGLOBIN = ['718-7', 'Hemoglobin'] as const;
const PLATELETS = ['777-3', 'Platelets'] as const;
const CHOLESTEROL = ['14647-2', 'Cholesterol'] as const;
const BLASTS = ['30376-8', 'Blasts'] as const;
const EGFR = ['62238-1', 'eGFR'] as const;

const coded = (system: string, code: string) => ({ coding: [{ system, code }] });
const section = (code: string) => coded('http://terminology.hl7.org/CodeSystem/v2-0074', code);
const standard = (code: string) => coded('http://terminology.hl7.org/CodeSystem/observation-category', code);
const under = (category: object, fact: Fact): Fact => changed(fact, { category: [category] });

const NORMAL = result(POTASSIUM, '4.0', 'mmol/L', ['3.50', '5.00']);
const CULTURE = result(['600-7', 'Blood culture'], 'Klebsiella pneumoniae', '', '');
const SCORE = result(['44261-6', 'PHQ-9'], '12', '{score}', '');

/** A report that contains one normal result. */
const withResult = (fact: Fact): Fact => ({
  fhir: (date) => ({
    ...fact.fhir(date),
    contained: [{ ...NORMAL.fhir(date), id: 'k' }],
    result: [{ reference: '#k' }],
  }),
});
const concluding = (text: string): Fact =>
  changed(withResult(report(section('LAB'), '', text)), { conclusionCode: [{ text }] });
/** The unit is OBX-6, which FHIR has no form of. */
const inUnit = (unit: string): Fact => ({
  ...result(POTASSIUM, '7.1', 'mmol/L', ['3.5', '5.1']),
  hl7: result(POTASSIUM, '7.1', unit, ['3.5', '5.1']).hl7!,
});

const PDF = { contentType: 'application/pdf', data: btoa('%PDF-1.4') };
const commented = (fact: Fact, text: string): Fact => ({
  ...changed(fact, { note: [{ text }] }),
  hl7: (date) => [...fact.hl7!(date), `NTE|1||${text}`],
});
const withoutValue: Fact = {
  ...changed(NORMAL, { valueQuantity: undefined, dataAbsentReason: { text: 'Haemolysed' } }),
  hl7: (date) => [NORMAL.hl7!(date)[0]!, 'OBX|1|NM|2823-3^Potassium^LN||||||||X'],
};
const letter = (text: string): Fact => ({
  fhir: (date) => ({
    resourceType: 'DocumentReference',
    status: 'current',
    date,
    content: [{ attachment: { contentType: 'text/html', data: btoa(`<p>${text}</p>`) } }],
  }),
  hl7: (date) => [
    `TXA|1|CN|TX|${hl7Time(date)}||||||||D${hl7Time(date)}|||||AU`,
    `OBX|1|TX|NOTE^Letter^L||${text}||||||F`,
  ],
});

const withoutCode = (name: string, value: string, unit: string, range: string): Fact =>
  changed(result(POTASSIUM, value, unit, range), { code: { text: name } });
/** A row of a flowsheet, which has a local code and no unit. */
const flowsheet = (name: string, value: number): Fact =>
  changed(result(POTASSIUM, '0', '', ''), {
    category: [standard('vital-signs')],
    code: { ...coded('urn:flowsheet', name), text: name },
    valueQuantity: { value },
  });

const FACTS: readonly (readonly [string, Outcome, Fact])[] = [
  ['a limit with a decimal zero', 'marked', result(POTASSIUM, '5.6', 'mmol/L', ['3.5', '5.0'])],
  ['a value with a decimal zero', 'marked', result(HAEMOGLOBIN, '8.0', 'g/dL', ['12', '16'])],
  ['a normal value with zeros', 'listed', NORMAL],
  ['an urgent value with zeros', 'urgent', result(POTASSIUM, '7.0', 'mmol/L', ['3.5', '5.0'])],

  ['a high value under a placeholder', 'marked', result(POTASSIUM, '5.9', 'mmol/L', ['3.5', '999'])],
  [
    'an urgent value that a placeholder calls normal',
    'marked',
    result(POTASSIUM, '7.1', 'mmol/L', ['3.5', '999'], 'N'),
  ],
  ['a wide range of a routine test', 'listed', result(EGFR, '90', 'mL/min/1.73m2', ['60', '999'])],
  ['a range with three decimals', 'urgent', result(['2157-6', 'CK'], '52000', 'U/L', '39.000-308.000')],
  ['a normal value under three decimals', 'listed', result(POTASSIUM, '4.2', 'mmol/L', '3.500-5.100')],
  [
    'a normal count under points for thousands',
    'listed',
    result(PLATELETS, '250000', '/uL', '150.000-400.000'),
  ],
  ['a low count under points for thousands', 'marked', result(PLATELETS, '90000', '/uL', '150.000-400.000')],

  ['a value within a target', 'listed', result(CHOLESTEROL, '4.6', 'mmol/L', 'TARGET <5.20')],
  ['a value above a target', 'marked', result(CHOLESTEROL, '6.6', 'mmol/L', 'TARGET <5.20')],
  ['a low glucose under a target', 'urgent', result(['15074-8', 'Glucose'], '2.0', 'mmol/L', 'Target <10.0')],
  ['an unknown count within a range in G/L', 'listed', result(BLASTS, '1.2', '10*9/L', '1.0-4.0 G/L')],
  ['an unknown count in G/L within its range', 'listed', result(BLASTS, '1.2', 'G/L', '1000-4000 /uL')],
  ['an unknown count above a range in G/L', 'marked', result(BLASTS, '5200', '/uL', '1.0-4.0 G/L')],
  ['an average glucose', 'marked', withoutCode('Estimated average glucose', '21.4', 'mmol/L', '3.9-7.0')],
  ['a glucose under another name', 'urgent', withoutCode('Glucose POC', '21.4', 'mmol/L', '3.9-7.0')],

  ['an unknown unit', 'urgent', result(['14979-9', 'APTT'], '140', 'second(s)', ['25', '35'], 'H')],
  ['a mild value in an unknown unit', 'marked', result(POTASSIUM, '5.5', 'mM', ['3.5', '5.1'])],
  ['an unknown LOINC code', 'urgent', result(['22760-3', 'Potassium'], '7.2', 'mmol/L', '3.5-5.1')],
  ['a range for urine', 'marked', result(['22760-3', 'Sodium'], '18', 'mmol/L', '20-220')],
  ['an unknown name', 'urgent', withoutCode('Lithium (Eskalith)', '2.8', 'mmol/L', '0.6-1.2')],
  ['a pulse without a unit', 'urgent', flowsheet('Pulse', 180)],
  ['a temperature without a unit', 'urgent', flowsheet('Temp', 106)],
  [
    'a bare C outside the range',
    'urgent',
    changed(result(['6598-7', 'TnT'], '10', 'ug/L', '<0.02', 'C'), {}),
  ],
  ['a local unit before UCUM', 'urgent', inUnit('MMOL^^L^mmol/L^^UCUM')],
  ['a local unit with a known text', 'urgent', inUnit('MM^mmol/L^L')],
  ['the flag H*', 'urgent', result(['2276-4', 'Ferritin'], '9000', 'ug/L', ['30', '400'], 'H*')],
  ['the flag CH', 'urgent', result(['2276-4', 'Ferritin'], '9000', 'ug/L', ['30', '400'], 'CH')],
  // Over HL7 it also leaves a notice, at which this sender stops. The simulator has that story.
  ['a bare C within the range', 'marked', changed(result(POTASSIUM, '4.0', 'mmol/L', '3.5-5.0', 'C'), {})],
  ['a normal value under repeated bounds', 'listed', result(POTASSIUM, '4.0', 'mmol/L', '3.5-5.0^3.5^5.0')],
  [
    'a routine result in unreadable words',
    'marked',
    result(['2276-4', 'Ferritin'], '6 (was 40)', '', '30-400'),
  ],
  ['a routine result in an unknown unit', 'marked', result(EGFR, '24 ml/min', '', '>60')],

  ['a histology', 'listed', report(section('SP'), 'SP', 'Invasive ductal carcinoma')],
  ['a scan', 'listed', report(section('RAD'), 'RAD', 'Large saddle pulmonary embolus')],
  ['an ECG', 'listed', report(coded('http://loinc.org', 'LP29708-2'), 'EC', 'Complete heart block')],
  ["a scan's conclusion beside a normal value", 'listed', withResult(report(section('CT'), '', 'Free air'))],
  ["a laboratory's comment on a normal value", 'listed', withResult(report(section('LAB'), '', 'Fasting'))],
  ["a culture under the sender's category", 'marked', under({ text: 'Microbiology' }, CULTURE)],
  ['a culture under a code without a system', 'marked', under({ coding: [{ code: 'micro' }] }, CULTURE)],
  ["a culture under the sender's code in FHIR's system", 'marked', under(standard('Laboratory'), CULTURE)],
  ['a score under a standard category in words', 'none', under({ text: 'Vital Signs' }, SCORE)],
  ['a coded diagnosis beside a normal value', 'listed', concluding('Acute leukaemia')],
  ['a coded "normal" beside a normal value', 'listed', concluding('Normal')],
  [
    'a conclusion beside a result that is only named',
    'listed',
    changed(report(section('LAB'), '', 'Carcinoma'), { result: [{ display: 'Histology' }] }),
  ],
  ["a normal value under the sender's category", 'listed', under(coded('urn:lab', 'Lab'), NORMAL)],
  [
    'a finding without its report',
    'listed',
    under(standard('imaging'), result(['19005-8', 'Impression'], 'Free air', '', '')),
  ],
  [
    'a normal count with a comment',
    'listed',
    commented(result(PLATELETS, '250', '10*9/L', '150-400'), 'Blasts seen'),
  ],
  [
    'a normal result with a PDF',
    'listed',
    changed(withResult(report(section('LAB'), '', '')), { conclusion: undefined, presentedForm: [PDF] }),
  ],
  ['a result without a value', 'listed', withoutValue],
  [
    'a cancelled order',
    'listed',
    changed(report(section('LAB'), '', ''), { status: 'cancelled', conclusion: undefined }),
  ],
  ['a letter with a critical value', 'listed', letter('Potassium 7.1, please repeat today.')],
  ['a questionnaire', 'none', under(standard('survey'), SCORE)],
  ['exercise', 'none', under(standard('activity'), result(['55411-3', 'Exercise'], '30', 'min', ''))],
];

describe('the worklist', () => {
  it.each(ROUTES)('has every result, and marks what is abnormal or unjudged, by %s', async (route) => {
    using world = await World.open();
    await using routes = await openRoutes(world);
    const facts = FACTS.filter(([, , fact]) => route !== 'HL7' || fact.hl7);
    await routes.send(route, Object.fromEntries(facts.map(([name, , fact]) => [name, fact])));
    expect(await routes.outcomes()).toEqual(
      // Over HL7, a histology's words are a laboratory's result that could not be checked.
      {
        ...Object.fromEntries(facts.map(([name, outcome]) => [name, outcome])),
        ...(route === 'HL7' && { 'a histology': 'marked' }),
      },
    );
  });

  it.each(ROUTES.filter((route) => route !== 'HL7'))('has a test under `exam`, by %s', async (route) => {
    using world = await World.open();
    await using routes = await openRoutes(world);
    await routes.send(route, {
      swab: under(standard('exam'), result(['94500-6', 'SARS-CoV-2 RNA'], 'Detected', '', '')),
      level: under(standard('exam'), result(['2276-4', 'Ferritin'], '6', 'ug/L', '')),
    });
    expect(Object.values(await routes.outcomes())).not.toContain('none');
  });

  it.each(['file', 'pull'] as const)('has no old or undated note from a %s', async (route) => {
    using world = await World.open();
    await using routes = await openRoutes(world);
    const note = report(coded('http://loinc.org', '34117-2'), '', 'Well');
    const finding = under(standard('imaging'), result(['19005-8', 'Impression'], 'Clear lungs', '', ''));
    await routes.send(route, {
      old: changed(note, { effectiveDateTime: ago(100) }),
      stamped: changed(note, { effectiveDateTime: ago(100), issued: ago(0) }),
      issued: changed(note, { effectiveDateTime: undefined, issued: ago(100) }),
      undated: changed(note, { effectiveDateTime: undefined }),
      'an old finding': changed(finding, { effectiveDateTime: ago(100) }),
      'an undated finding': changed(finding, { effectiveDateTime: undefined }),
      new: note,
    });
    expect(Object.entries(await routes.outcomes()).filter(([, outcome]) => outcome !== 'none')).toEqual([
      ['new', 'listed'],
    ]);
  });

  it("does not mark a normal result of a newborn whose range reaches beyond an adult's limits", async () => {
    using world = await World.open();
    const profile = { given: 'Leo', family: 'Example', birthDate: ago(3).slice(0, 10) };
    const team = await world.team('practice');
    const { patient } = await (await world.as('desk')).cards.enrol({ profile, team, emergency: true });
    const gp = await world.as('gp');
    await gp.createResource(result(HAEMOGLOBIN, '185', 'g/L', ['145', '225']).fhir(ago(0)), { patient });
    expect((await gp.alerts.toReview({ patient })).marked).toEqual([]);
  });

  it('of 0.9.0 has what only our release can read', async () => {
    using world = await World.open();
    await using routes = await openRoutes(world);
    await routes.send('FHIR', {
      flag: result(['2276-4', 'Ferritin'], '9000', 'ug/L', '30-400', 'CH'),
      range: result(POTASSIUM, '5.7', 'mmol/L', '3.5-5.0^3.5^5.0'),
      exam: under(standard('exam'), result(['94500-6', 'SARS-CoV-2 RNA'], 'Detected', '', '')),
    });
    const { items } = await (await releasedClient('0.9.0', world, 'partner')).worklist.list();
    expect(items.flatMap(({ kind, records = [] }) => records.map(() => kind)).toSorted()).toEqual([
      'results',
      'results',
      'urgent-value',
    ]);
  });

  it('gets no second alert when a report is cancelled', async () => {
    using world = await World.open();
    await world.assign('alice');
    const chart = (await world.as('alice')).chart({ patient: world.patient });
    const panel = {
      resourceType: 'DiagnosticReport',
      status: 'final',
      code: { text: 'Panel' },
      contained: [potassium(7.1, { id: 'k' })],
      result: [{ reference: '#k' }],
    };
    const { recordId } = await chart.create(panel);
    await chart.update(recordId, { ...panel, status: 'cancelled' });
    const { items } = await (await blankDevice(world, 'alice')).worklist.list();
    expect(items).toMatchObject([
      { kind: 'urgent-value', isCorrected: true },
      { kind: 'results', marked: [] },
    ]);
  });

  it.each(['procedure', 'social-history'] as const)(
    "of a colleague has an urgent value in a share of '%s'",
    async (category) => {
      using world = await World.open();
      const chart = (await world.as('pat')).chart();
      await chart.share({
        delegate: await world.id('bob'),
        categories: [category],
        expiresAtMs: world.now + 9 * DAY_MS,
      });
      const id = await add(world, 'pat', potassium(7.1, { category: [standard(category)] }));
      expect(await listed(await blankDevice(world, 'bob'))).toEqual([['urgent-value', id]]);
    },
  );
});

describe('a search by value', () => {
  it('finds a temperature of 39.0, also as the server of 0.9.0 stored it', async () => {
    using world = await World.open();
    await using routes = await openRoutes(world);
    const { gp } = routes;
    const fever = under(standard('vital-signs'), result(['8310-5', 'Temperature'], '39.0', 'Cel', ''));
    await routes.send('FHIR', { fever });
    const { sdk } = await releasedSdk('0.9.0');
    const earlier = sdk.resourceRecord(fever.fhir(ago(1)) as Resource);
    expect(earlier.keywords.filter((keyword) => keyword.startsWith('range:'))).toEqual([]);
    await gp.records.upload({ patient: world.patient, records: [earlier] });
    const { entries } = await gp.chart({ patient: world.patient }).search({ text: '8310-5>=38.5' });
    expect(entries.map(({ resource }) => Number(at(resource, 'valueQuantity', 'value')))).toEqual([39, 39]);
  });
});
