import { describe, expect, it } from 'vitest';
import {
  affectsHistory,
  bannerLines,
  buildKeyInformation,
  buildPatientBanner,
  createRecordContext,
  emergencyViewLines,
  encodeSummary,
  ENGLISH_DISPLAY_MESSAGES,
  openRecords,
  ownNamesOf,
  patientSummaryLines,
  referredNamesOf,
  shownMedicines,
  splitHistory,
  type RecordContext,
  type Resource,
  withOrigin,
} from '#client/clinical';
import { fc } from '../../../seeded.ts';
import { byTier } from '../../../tier.ts';

const NOW_MS = Date.parse('2026-12-18T12:00:00Z');
const PATIENT = {
  resourceType: 'Patient',
  id: 'p',
  name: [{ given: ['Ana'], family: 'Lima' }],
  birthDate: '1962-03-14',
};
const CHILD = { resourceType: 'Patient', id: 'c', name: [{ given: ['Rui'] }], birthDate: '2019-01-01' };

const contextOf = (resources: readonly object[]): RecordContext =>
  createRecordContext([PATIENT, ...resources], { nowMs: NOW_MS, known: PATIENT });
const banner = (context: RecordContext): string =>
  bannerLines(buildPatientBanner(context), ENGLISH_DISPLAY_MESSAGES).join('\n');
const emergency = (context: RecordContext): string =>
  emergencyViewLines(context, ENGLISH_DISPLAY_MESSAGES).join('\n');
const summary = (context: RecordContext): string =>
  patientSummaryLines(context, ENGLISH_DISPLAY_MESSAGES).join('\n');

/** The record as seen by a doctor who has only its International Patient Summary. */
function throughIps(resources: readonly Resource[]): RecordContext {
  const url = (i: number): string => `urn:uuid:00000000-0000-4000-8000-${String(i).padStart(12, '0')}`;
  const bytes = encodeSummary({
    documentId: url(0),
    compositionId: url(1),
    patient: { fullUrl: url(2), resource: PATIENT },
    author: url(2),
    timeMs: NOW_MS,
    entries: resources.map((resource, i) => ({ fullUrl: url(i + 3), resource })),
  });
  const { entry } = JSON.parse(new TextDecoder().decode(bytes)) as {
    entry: { fullUrl: string; resource: Resource }[];
  };
  const urls = new Map(entry.map(({ fullUrl, resource }) => [fullUrl, resource]));
  return createRecordContext([...urls.values()], { nowMs: NOW_MS, urls });
}

const coded = (code: string, system = 'urn:test') => ({ coding: [{ system, code }] });
const one = fc.constantFrom;
const date = one(undefined, '2015-01-01', '2026-11-01', '2026-12-17', '2027-02-01');
/** Uses few names and codes, so that entries collide. */
const concept = fc
  .tuple(one('Alpha', 'alpha', 'Beta', 'Gamma allergy', 'None known'), one(undefined, '1', '2'))
  .map(([text, code]) => ({ text, ...(code === undefined ? {} : coded(code)) }));
const link = fc.option(
  fc.nat(7).map((i) => ({ reference: `MedicationRequest/r${i}` })),
  { nil: undefined },
);
const clinical = {
  code: concept,
  clinicalStatus: one('active', 'active', 'resolved').map(coded),
  verificationStatus: one('confirmed', 'unconfirmed', 'refuted').map(coded),
  recordedDate: date,
};
const drug = { medicationCodeableConcept: concept, basedOn: link.map((basis) => basis && [basis]) };
const of = (resourceType: string, members: Record<string, fc.Arbitrary<unknown>>) =>
  fc.record(members).map((drawn) => ({ resourceType, ...drawn }));

const anyEntry = fc.oneof(
  of('AllergyIntolerance', clinical),
  of('Condition', clinical),
  of('MedicationRequest', {
    ...drug,
    status: one('active', 'active', 'on-hold', 'stopped', 'completed', 'cancelled', 'draft', 'unknown'),
    intent: one('order', 'order', 'plan', 'proposal'),
    category: one(undefined, undefined, [coded('52711000146108')]),
    authoredOn: date,
    priorPrescription: link,
    dispenseRequest: date.map((end) => ({ validityPeriod: { end } })),
  }),
  of('MedicationStatement', {
    ...drug,
    status: one('active', 'on-hold', 'stopped', 'completed', 'intended', 'not-taken'),
    effectivePeriod: fc.record({ start: date, end: date }),
  }),
  ...['Procedure', 'Flag'].map((type) =>
    of(type, { code: concept, status: one('completed', 'not-done', 'inactive') }),
  ),
  of('Observation', {
    status: one('final', 'cancelled'),
    code: one('882-1', '82810-3', '81334-5').map((code) => coded(code, 'http://loinc.org')),
    valueString: one('A positive', 'O negative'),
    effectiveDateTime: date,
  }),
  of('DocumentReference', { status: one('current', 'superseded') }),
  of('Composition', {
    date,
    section: fc
      .tuple(one('48765-2', '10160-0', '11450-4'), one('Alpha', 'Beta', 'Gamma', 'Delta', 'None'))
      .map(([code, text]) => [
        { code: coded(code, 'http://loinc.org'), text: { div: `<div>${text}</div>` } },
      ]),
  }),
);

/** Each drug has a distinct dose, so that the output shows which entries it includes. */
const anyRecord = fc
  .array(fc.tuple(anyEntry, one('p', 'p', 'p', 'c'), fc.nat(9)), { maxLength: 12, size: 'max' })
  .map((drawn) =>
    drawn.map(([entry, who, chance], i) => {
      const resource = {
        ...entry,
        id: `r${i}`,
        [entry.resourceType === 'AllergyIntolerance' ? 'patient' : 'subject']: {
          reference: `Patient/${who}`,
        },
        ...(entry.resourceType === 'MedicationRequest' && { dosageInstruction: [{ text: `dose-r${i}.` }] }),
        ...(entry.resourceType === 'MedicationStatement' && { dosage: [{ text: `dose-r${i}.` }] }),
        ...(chance === 0 && { modifierExtension: [{ url: 'urn:unknown', valueBoolean: true }] }),
      };
      return JSON.parse(JSON.stringify(resource)) as Resource;
    }),
  );

/** The sum of all numbers after "not shown:". */
const countedIn = (text: string): number =>
  [...text.matchAll(/not shown: (.*)/g)]
    .flatMap(([, counts = '']) => counts.split(', '))
    .filter((count) => !/other results?$/.test(count))
    .reduce((sum, count) => sum + Number(/\d+/.exec(count)?.[0]), 0);

describe('the summaries of any record', () => {
  it('show the same entries and banner whether or not historical entries are loaded, even after unrelated entries are added', async () => {
    const shown = (context: RecordContext): Set<Resource> =>
      new Set(
        buildKeyInformation(context).flatMap(({ items }) =>
          items.flatMap(({ entries }) => entries.map(({ resource }) => resource)),
        ),
      );
    let spared = 0;
    await fc.assert(
      fc.property(anyRecord, fc.nat(2), (drawn, added) => {
        // Add duplicates of the entries to the history.
        const copies = ['a', 'b'].flatMap((suffix) =>
          drawn.slice(added).map((entry) => ({ ...entry, id: `${String(entry['id'])}${suffix}` })),
        );
        const [earlier, later] = [[CHILD, ...copies, ...drawn.slice(added)], drawn.slice(0, added)];
        const { history, counts, pivots } = splitHistory(contextOf(earlier));
        const rest = [PATIENT, ...earlier.filter((entry) => !history.has(entry)), ...later];
        const short = createRecordContext(rest, { nowMs: NOW_MS, known: PATIENT, history: counts });
        const names = new Set([...history].flatMap(ownNamesOf));
        if (affectsHistory(later, short) || later.flatMap(referredNamesOf).some((name) => names.has(name)))
          return;
        // A reader loads the history in this case too.
        if (shownMedicines(short).some((entry) => pivots.has(entry))) return;
        spared += history.size;
        const whole = contextOf([...earlier, ...later]);
        expect(shown(short)).toEqual(shown(whole));
        expect(banner(short)).toBe(banner(whole));
        expect(countedIn(emergency(short))).toBe(countedIn(emergency(whole)));
      }),
      { numRuns: byTier(60, 2_000) },
    );
    expect(spared).toBeGreaterThan(30);
  });

  it('account for every entry, either by showing it or by counting it', async () => {
    await fc.assert(
      fc.property(anyRecord, (resources) => {
        const context = contextOf([CHILD, ...resources]);
        const groups = buildKeyInformation(context);
        const entries = groups.flatMap(({ items }) => items.flatMap((item) => item.entries));
        const shown = [
          ...entries.map(({ resource }) => resource),
          ...groups.flatMap(({ quotes }) => quotes.map(({ resource }) => resource)),
          ...groups.flatMap(({ absence }) => absence?.resources ?? []),
        ];
        const omitted = groups.flatMap((group) => group.omitted.map(({ resource }) => resource));
        expect(new Set([...shown, ...omitted])).toEqual(new Set(resources));
        expect(countedIn(emergency(context))).toBe(omitted.length);
        const doses = entries.filter(({ display }) => display.kind === 'drug');
        for (const text of [emergency(context), summary(context)])
          for (const { resource } of doses) expect(text).toContain(`dose-${String(resource['id'])}.`);
      }),
      { numRuns: byTier(60, 2_000) },
    );
  });

  it('name every current allergy in the banner, and never say "none known" when there is one', async () => {
    await fc.assert(
      fc.property(anyRecord, (resources) => {
        const text = banner(contextOf([CHILD, ...resources])).toLowerCase();
        const current = resources
          .filter(({ resourceType }) => resourceType === 'AllergyIntolerance')
          .filter(
            (allergy) => !/resolved|refuted|None known|Patient\/c|urn:unknown/.test(JSON.stringify(allergy)),
          );
        for (const { code } of current) {
          expect(text).toContain((code as { text: string }).text.toLowerCase());
          expect(text).not.toContain('none known (');
        }
      }),
      { numRuns: byTier(60, 2_000) },
    );
  });
});

describe('the summaries of a record whose entries share codes', () => {
  const KINDS = ['allergy', 'directive', 'active', 'on-hold', 'stopped', 'completed'] as const;
  const SECTIONS = { allergy: '48765-2', directive: '42348-3' } as Record<string, string>;
  const anyFact = fc.record({
    kind: one(...KINDS),
    // Where the item appears: as its own entry, as a row of a section's text, or both.
    place: one('entry', 'text', 'both'),
    code: one('-', 'freitext', '1'),
    started: one('2015-01-01', '2026-11-01'),
    padding: one(0, 5_000),
    isStatement: fc.boolean(),
  });
  type Fact = typeof anyFact extends fc.Arbitrary<infer T> ? T : never;
  const nameOf = (i: number): string => `Substance${i}x`;
  const subject = { reference: 'Patient/p' };

  function entryOf({ kind, code, started, isStatement }: Fact, i: number): Resource {
    const [id, named] = [`r${i}`, { text: nameOf(i), ...coded(code) }];
    if (kind === 'allergy') return { resourceType: 'AllergyIntolerance', id, patient: subject, code: named };
    const order = { id, subject, status: 'active', intent: isStatement ? 'plan' : 'order' };
    if (kind === 'directive')
      return { ...order, resourceType: 'ServiceRequest', doNotPerform: true, code: named };
    const medicine = { ...order, status: kind, medicationCodeableConcept: named };
    const end = kind === 'active' ? {} : { end: '2026-12-01' };
    return isStatement
      ? { ...medicine, resourceType: 'MedicationStatement', effectivePeriod: { start: started, ...end } }
      : {
          ...medicine,
          resourceType: 'MedicationRequest',
          authoredOn: started,
          meta: { lastUpdated: '2026-12-01T00:00:00Z' },
          dispenseRequest: { expectedSupplyDuration: { value: 7, code: 'd' } },
        };
  }

  const documentOf = (fact: Fact, i: number, { kind, place, padding } = fact): Resource => ({
    resourceType: 'Composition',
    id: `d${i}`,
    subject,
    date: '2026-12-01',
    section: [
      {
        code: coded(SECTIONS[kind] ?? '10160-0', 'http://loinc.org'),
        text: { status: 'generated', div: `<div><p>${'. '.repeat(padding)}</p><p>${nameOf(i)}</p></div>` },
        ...(place === 'both' && { entry: [{ reference: `${entryOf(fact, i).resourceType}/r${i}` }] }),
      },
    ],
  });

  it('names every allergen, directive and current or recently stopped drug', async () => {
    await fc.assert(
      fc.property(fc.array(anyFact, { maxLength: 10, size: 'max' }), (facts) => {
        const resources = facts.flatMap((fact, i) => [
          ...(fact.place === 'text' ? [] : [entryOf(fact, i)]),
          ...(fact.place === 'entry' ? [] : [documentOf(fact, i)]),
        ]);
        for (const context of [contextOf(resources), throughIps(resources)]) {
          const [head, ...views] = [banner(context), emergency(context), summary(context)];
          for (const [i, { kind }] of facts.entries())
            for (const text of kind in SECTIONS ? [head, ...views] : views) expect(text).toContain(nameOf(i));
          for (const line of emergency(context).split('\n'))
            expect(new Set(line.match(/Substance\d+x/g)).size, line).toBeLessThan(2);
        }
      }),
      { numRuns: byTier(25, 1_000) },
    );
  });
});

describe('a CDA document', () => {
  const section = (code: string, title: string, text: string, inner = ''): string =>
    `<component><section><code code="${code}"/><title>${title}</title><text>${text}</text>${inner}</section></component>`;

  async function imported(...sections: readonly string[]): Promise<Resource[]> {
    const xml = `<ClinicalDocument xmlns="urn:hl7-org:v3"><title>Discharge letter</title><effectiveTime value="20260313"/><component><structuredBody>${sections.join('')}</structuredBody></component></ClinicalDocument>`;
    const { items } = await openRecords([Buffer.from(xml)], { name: 'letter.xml', subject: 'Patient/p' });
    const resources: Resource[] = [];
    for await (const item of items) if (item.kind === 'record') resources.push(item.resource);
    return resources;
  }

  const letter = () =>
    imported(
      section('48765-2', 'Cave', '<table><tr><td>Penicillin</td><td>Hives &amp; wheeze</td></tr></table>'),
      section('10160-0', 'Therapie', 'Warfarin 3 mg', section('', 'If needed', 'Codeine')),
      section('29762-2', 'Social history', 'Smoker'),
    );

  it('sections are quoted according to their codes, regardless of their titles', async () => {
    const context = contextOf(await letter());
    const allergies = 'Discharge letter, 13-Mar-2026, Cave: “Penicillin | Hives & wheeze”';
    expect(banner(context)).toContain(`Allergies: ${allergies.replace(' |', ',')}`);
    for (const text of [emergency(context), summary(context)]) {
      expect(text).toContain(allergies);
      expect(text).toContain('“Warfarin 3 mg; If needed; Codeine”');
      expect(text).not.toContain('Smoker');
    }
  });

  it('still quotes the document when only the patient summary is available', async () => {
    const context = throughIps(await letter());
    expect(banner(context)).toContain('Penicillin, Hives & wheeze');
    expect(emergency(context)).toContain('Warfarin 3 mg');
  });

  it('counts the document as unread when its original is missing', async () => {
    const resources = (await letter()).filter(({ resourceType }) => resourceType !== 'Binary');
    for (const context of [contextOf(resources), throughIps(resources)])
      expect(banner(context)).toContain('contents of 1 document');
  });

  it('keeps the title of each medication section, and labels none of them as current', async () => {
    const titles = ['On admission', 'On discharge', 'Inhalers', 'Injections'];
    const resources = await imported(...titles.map((title, i) => section('10160-0', title, `Drug ${i % 3}`)));
    for (const context of [contextOf(resources), throughIps(resources)]) {
      for (const [i, title] of titles.entries())
        expect(emergency(context)).toContain(`${title}: “Drug ${i % 3}”`);
      expect(emergency(context)).not.toMatch(/^Current medication.*Drug \d/m);
    }
  });

  it("the banner includes the document's last allergen, with no warning about its other sections", async () => {
    const rows = [...Array.from({ length: 200 }, (_, i) => `Pollen ${i}`), 'Penicillin'];
    const table = `<table>${rows.map((name) => `<tr><td>${name}</td><td>entered by a nurse</td></tr>`).join('')}</table>`;
    const resources = await imported(
      section('48765-2', 'Allergies', table),
      section('29762-2', 'Habits', 'Smoker'),
    );
    for (const context of [contextOf(resources), throughIps(resources)]) {
      expect(banner(context)).toContain('Penicillin');
      expect(banner(context)).not.toContain('not shown');
    }
  });

  it('adds no allergy to the banner when its entries are negated', async () => {
    const negated = '<entry><act><observation negationInd="true"/></act></entry>';
    const resources = await imported(section('48765-2', 'Allergies', 'Inga kända allergier', negated));
    for (const context of [contextOf(resources), throughIps(resources)]) {
      expect(buildPatientBanner(context).allergies).toEqual([]);
      expect(banner(context)).toContain('Inga kända allergier');
    }
  });

  it('names an allergen that appears only in a coded entry, unless that entry is negated', async () => {
    const entry = (name: string, isNegated: boolean): string =>
      `<entry><observation negationInd="${isNegated}"><playingEntity><code displayName="${name}"/></playingEntity></observation></entry>`;
    const entries = entry('Latex', false) + entry('Codeine', false) + entry('Peanut', true);
    const text = banner(contextOf(await imported(section('48765-2', 'Allergies', 'Latex', entries))));
    expect(text).toContain('Codeine (named only in its coded entries, status not read)');
    expect(text).not.toContain('Peanut');
  });

  it('a "no known allergies" statement is shown with its date, which the patient summary keeps', async () => {
    const resources = await imported(section('48765-2', 'Allergies', 'No known allergies'));
    for (const context of [contextOf(resources), throughIps(resources)])
      expect(banner(context)).toContain('Allergies: none known (as of 13-Mar-2026)');
  });
});

it('names the source hospitals of a merged line', () => {
  const from = (host: string, text: string): Resource =>
    withOrigin(
      {
        resourceType: 'MedicationStatement',
        status: 'active',
        medicationCodeableConcept: { ...coded('1'), text },
        effectiveDateTime: '2026-01-01',
      },
      { server: `https://${host}/fhir` },
    );
  const resources = [from('north.example', 'Ramipril'), from('south.example', 'RAMIPRIL')];
  const lines = emergency(createRecordContext(resources, { nowMs: NOW_MS })).split('\n');
  expect(lines.filter((line) => /ramipril/i.test(line))).toEqual([
    'Current medication: Ramipril, 01-Jan-2026, from north.example, south.example',
  ]);
});
