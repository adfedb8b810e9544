import { describe, expect, it } from 'vitest';
import {
  at,
  categoryOf,
  createRecordContext,
  displayResource,
  ENGLISH_DISPLAY_MESSAGES,
  keywordsOf,
  openRecords,
  renderDisplayLine,
  type Resource,
} from '#client/clinical';
import { applyMessage, ChartDraft, Hl7Conflict, Hl7Error, parseMessage } from '#client/clinical/hl7';
import { validateStructure } from '../../../../servers/fhir/format/structure.ts';
import { fc } from '../../../seeded.ts';
import { adt, hour, message, msh, obr, obx, pid, potassium, type Fields } from './messages.ts';

const parse = (text: string | Buffer) => parseMessage(Buffer.from(text), { zone: 'Europe/Berlin' });

/** Applies messages to an empty record, and returns its resources of one type. */
function stored(type: string, ...messages: (string | Buffer)[]): Resource[] {
  const chart = new Map<string, Resource>([['Patient/p', { resourceType: 'Patient', id: 'p' }]]);
  for (const part of messages.flatMap(parse)) {
    const draft = new ChartDraft('Patient/p', chart);
    applyMessage(draft, part);
    for (const [key, resource] of draft.changes) chart.set(key, resource);
  }
  expect([...chart.values()].flatMap((resource) => validateStructure(resource))).toEqual([]);
  return [...chart.values()].filter(({ resourceType }) => resourceType === type);
}

const oru = (...segments: string[]): string => message(msh(), pid(), obr(), ...segments);
const brief = (one: Resource): string => [one['status'], at(one, 'valueQuantity', 'value')].join(' ').trim();
const results = (...messages: string[]): string[] => stored('Observation', ...messages).map(brief);
const inAnyOrder = (messages: string[], check: (shuffled: string[]) => void): Promise<void> =>
  fc.assert(
    fc.property(
      fc.shuffledSubarray([...messages, ...messages], { minLength: 2 * messages.length }),
      (all) => {
        check(all);
      },
    ),
    { numRuns: 15 },
  );

describe('a result', () => {
  it.each<[Fields, object]>([
    [
      { 5: '+04.5', 7: '3.5-5.1' },
      { valueQuantity: { value: 4.5 }, referenceRange: [{ high: { value: 5.1 } }] },
    ],
    [{ 5: '<.5' }, { valueQuantity: { value: 0.5, comparator: '<' } }],
    [{ 5: '1,234' }, { valueString: '1,234 mmol/L' }],
    [{ 6: '10^9/L' }, { valueQuantity: { unit: '10^9/L' } }],
    [{ 2: 'SN', 5: '>=^300' }, { valueQuantity: { value: 300, comparator: '>=' } }],
    [{ 2: 'SN', 5: '^1^:^128', 6: '' }, { valueString: '1:128' }],
    [{ 2: 'SN', 5: '^1^^2', 6: '' }, { valueString: '1 2' }],
    [{ 2: 'ST', 5: '007', 6: '' }, { valueString: '007' }],
    [{ 2: 'TX', 5: 'a^b & c~d' }, { valueString: 'a^b & c\nd' }],
    [
      { 2: 'FT', 5: String.raw`\H\A\T\E\N\\.br\\E\T\E\ \XC2B5\g C:\dir\x` },
      { valueString: 'A&E\n\\T\\ µg C:\\dir\\x' },
    ],
    [
      { 2: 'CWE', 5: '260385009^Negative^SCT' },
      { valueCodeableConcept: { text: 'Negative', coding: [{ system: 'http://snomed.info/sct' }] } },
    ],
    [{ 8: 'H^Result is critical' }, { interpretation: [{ text: 'Result is critical' }] }],
    [{ 8: 'hh~PANIC' }, { interpretation: [{ coding: [{ code: 'HH' }] }, { text: 'PANIC' }] }],
    [{ 14: '202607010830' }, { effectiveDateTime: '2026-07-01T08:30:00+02:00' }],
    [{ 14: '20260701083005.25-0330' }, { effectiveDateTime: '2026-07-01T08:30:05.25-03:30' }],
    [{ 14: '20260701' }, { effectiveDateTime: '2026-07-01' }],
  ])('parses a result from %j', (fields, expected) => {
    expect(stored('Observation', oru(obx(fields)))).toMatchObject([expected]);
  });

  it('keeps trailing zeros, and never reads a null or empty value as zero', () => {
    expect(JSON.stringify(stored('Observation', oru(obx({ 5: '4.10' }))))).toContain('"value":4.10');
    for (const value of ['', '""']) expect(results(oru(obx({ 5: value })))).toEqual(['final']);
  });

  it('joins lines of text, and attaches notes and files to the right resource', () => {
    const line = (text: string) => obx({ 2: 'TX', 3: 'IMP', 5: text, 6: '' });
    const pdf = obx({ 2: 'ED', 3: 'PDF', 5: '^AP^PDF^Base64^JVBERg==' });
    const text = oru('NTE|||Fasting', line('No'), line('fracture'), obx(), 'NTE|||Haemolysed\nsample', pdf);
    expect(stored('Observation', text)).toMatchObject([
      { valueString: 'No\nfracture' },
      { note: [{ text: 'Haemolysed\nsample' }] },
      {},
    ]);
    expect(stored('DiagnosticReport', text, text)).toMatchObject([
      { conclusion: 'Fasting', presentedForm: [{ contentType: 'application/pdf', data: 'JVBERg==' }] },
    ]);
  });

  it('the newest version wins, whatever the order of arrival', async () => {
    const life = [
      potassium(9, 'P', '4'),
      potassium(10, 'F', '5'),
      potassium(11, 'C', '6'),
      potassium(12, 'C', '7'),
    ];
    await inAnyOrder(life, (all) => expect(results(...all)).toEqual(['corrected 7']));
    for (const status of ['D', 'W'])
      await inAnyOrder([...life, potassium(13, status, '7')], (all) => {
        expect(results(...all)).toEqual(['entered-in-error']);
        expect(new Set(stored('DocumentReference', ...all).map(brief))).toEqual(
          new Set(['entered-in-error']),
        );
      });
    await inAnyOrder([potassium(10, 'F', '5'), potassium(11, 'C', '6', { 7: hour(-90) })], (all) =>
      expect(results(...all)).toEqual(['corrected 6']),
    );
  });

  it('marks a changed final value as corrected, and applies status-only changes', () => {
    expect(results(potassium(9, 'F', '4'), potassium(10, 'F', '5'))).toEqual(['corrected 5']);
    expect(results(potassium(9, 'P', '4'), potassium(10, 'U', ''))).toEqual(['final 4']);
    expect(results(potassium(8, 'P', '4'), message(msh(), pid(), obr({ 25: 'X' })))).toEqual(['cancelled 4']);
  });

  it('keeps separate results when an order number is reused, in a series, and from an earlier partial report', () => {
    expect(results(potassium(9, 'F', '4'), potassium(40, 'F', '5', { 7: hour(32) }))).toEqual([
      'final 4',
      'final 5',
    ]);
    expect(results(oru(obx({ 14: hour(7) })), oru(obx({ 5: '5', 14: hour(8) })))).toEqual([
      'final 4.1',
      'final 5',
    ]);
    expect(stored('DiagnosticReport', oru(obx()), oru(obx({ 3: 'NA' })))).toMatchObject([
      { result: [{}, {}] },
    ]);
  });

  it('does not cancel an earlier specimen of the same order', () => {
    expect(results(potassium(9, 'F', '4'), potassium(40, 'X', '', { 7: hour(32) }))).toEqual([
      'final 4',
      'cancelled',
    ]);
  });

  it('rejects a result when it is unclear which version or result it updates', () => {
    expect(() => results(potassium(9, 'F', '4'), potassium(10, 'P', '5', { 22: '' }))).toThrow('unclear');
    expect(() => results(oru(obx(), obx({ 5: '5' })), oru(obx({ 11: 'C' })))).toThrow('several results');
    expect(() => results(oru(obx(), obr(), obx({ 5: '5' })), oru(obx({ 11: 'C' })))).toThrow('several');
    expect(() => results(potassium(9, 'U', ''))).toThrow('not been received');
  });
});

describe('ADT', () => {
  it.each([
    ['A04', 'arrived'],
    ['A01 A08', 'in-progress'],
    ['A01 A02 A03 A08', 'finished'],
    ['A01 A03 A13', 'in-progress'],
    ['A01 A11', 'cancelled'],
  ])('produces one visit after %s, in any order', async (events, status) => {
    await inAnyOrder(
      events.split(' ').map((event, i) => adt(i, event)),
      (all) => {
        const visits = stored('Encounter', ...all);
        expect(visits).toMatchObject([{ status, period: { start: '2026-02-03T00:00:00+01:00' } }]);
        expect(at(visits, 'period', 'end') !== undefined).toBe(status === 'finished');
      },
    );
  });

  it('clears a field sent as null, and keeps a field that is left empty', async () => {
    const updates = [
      adt(1, 'A08', pid('Ann', { 11: '1 Elm St', 13: '555' })),
      adt(2, 'A08', pid('Ann', { 11: '""' })),
    ];
    await inAnyOrder(updates, (all) => {
      const [patient] = stored('Patient', ...all);
      expect(patient).toMatchObject({ telecom: [{ value: '555' }] });
      expect(patient).not.toHaveProperty('address');
    });
  });

  it('records a death, and a later message without the field does not clear it', () => {
    const death = adt(1, 'A08', pid('Ann', { 29: '20260203', 30: 'Y' }));
    expect(stored('Patient', death)).toMatchObject([{ deceasedDateTime: '2026-02-03' }]);
    expect(() => stored('Patient', death, adt(2, 'A08', pid('Ann', { 30: 'N' })))).toThrow('death');
  });
});

describe('a message', () => {
  it.each([
    ['8859/2', '£ucja', 'Łucja'],
    ['', 'Zoë', 'Zoë'],
    ['', 'ZoÃ«', 'Zoë'],
  ])('decodes a message as "%s"', (charset, bytes, name) => {
    const [part] = parse(Buffer.from(message(msh({ 18: charset }), pid(bytes), obr()), 'latin1'));
    expect(part?.patient).toMatchObject({ name: [{ given: [name] }] });
  });

  it("a message about several patients files each patient's segments only with that patient's results", () => {
    const originals = parse(oru(obx(), pid('Ben'), obr())).map(({ original }) =>
      Buffer.from(original).toString().trim(),
    );
    expect(originals).toEqual([oru(obx()), message(msh(), pid('Ben'), obr())]);
    expect(stored('DocumentReference', oru(obx()), adt(1, 'A01')).map(categoryOf)).toEqual([
      'laboratory',
      'encounter',
    ]);
  });

  it.each([
    ['MSH-11', message(msh({ 11: 'T' }), pid(), obr())],
    ['MSH-9', message(msh({ 9: 'ORM^O01' }), pid(), obr())],
    ['MRG-1', adt(1, 'A40')],
    ['second MSH', oru(msh())],
    ['no name', oru(obx(), pid('Ben').toLowerCase(), obx())],
  ])('rejects an unsupported message with an error that mentions "%s"', (text, sent) => {
    expect(() => parse(sent)).toThrow(text);
  });

  it('counts as a document in summaries only if part of it could not be converted', () => {
    const originals = stored('DocumentReference', oru(obx()), adt(1, 'A01', pid(), 'AL1|1'));
    const keywords = originals.map((one) => keywordsOf(one, { category: 'other', month: 'all' }));
    expect(keywords.map((all) => all.includes('type:documentreference'))).toEqual([false, true]);
  });

  it('either converts a damaged message to valid FHIR or rejects it', async () => {
    const edit = fc.tuple(
      fc.nat(250),
      fc.nat(4),
      fc.constantFrom('', '|', '^', '~', '\\', '&', '\r', '\n', '""', '9', ' ', 'é', '\\XFF\\'),
    );
    const samples = fc.constantFrom(
      adt(1, 'A01', pid(), 'AL1|1|DA|70618^Penicillin^L|SV|Hives~Wheeze', 'AL1|2|FA|^Nuts|MI'),
      oru(obx({ 7: '3-5', 8: 'H' }), 'NTE|||x'),
      adt(1, 'A03', pid('Ann', { 11: 'a^b', 13: '5' })),
    );
    const property = fc.property(samples, fc.array(edit, { maxLength: 4 }), (sample, edits) => {
      try {
        stored(
          'Patient',
          sample,
          edits.reduce(
            (text, [from, cut, put]) => text.slice(0, from) + put + text.slice(from + cut),
            sample,
          ),
        );
      } catch (error) {
        if (!(error instanceof Hl7Error || error instanceof Hl7Conflict)) throw error;
      }
    });
    await fc.assert(property, { numRuns: 300 });
  });
});

describe('a file', () => {
  const [first, second] = [potassium(9, 'F', '4'), potassium(10, 'C', '5')];
  const both = message(first, second);

  /** The results that remain after importing these files, and what was skipped. */
  async function imported(...files: (string | Buffer)[]): Promise<string[]> {
    const [resources, rejected]: [Resource[], string[]] = [[], []];
    for (const file of files)
      for await (const item of (
        await openRecords([Buffer.from(file)], { name: 'a', subject: 'Patient/p', zone: 'UTC' })
      ).items) {
        if (item.kind === 'record') resources.push(item.resource);
        if (item.kind === 'reject') rejected.push(`${item.code} ${item.line}`);
      }
    const context = createRecordContext(resources, { nowMs: 0 });
    return [
      ...resources
        .filter((one) => one.resourceType === 'Observation' && !context.isSuperseded(one))
        .map(brief),
      ...rejected,
    ];
  }

  it.each(
    Object.entries({
      LF: both.replaceAll('\r', '\n'),
      'CRLF and BOMs': `\uFEFF${first}\r\r\uFEFF${second}`.replaceAll('\r', '\r\n'),
      'UTF-16': Buffer.from(`\uFEFF${both}`, 'utf16le'),
      MLLP: `\v${first}\u001C\r\v${second}\r\u001C\r`,
      'batch headers': message('FHS|^~\\&', 'BHS|^~\\&', both, 'BTS|2', 'FTS|1'),
      'other delimiters': both.replaceAll('|', '#').replaceAll('^', '$'),
    }),
  )('reads a file with %s', async (_, file) => {
    expect(await imported(file)).toEqual(['corrected 5']);
  });

  it('corrects a result from another file, in either order', async () => {
    expect(await imported(first, second)).toEqual(['corrected 5']);
    expect(await imported(second, first, potassium(11, 'P', '3', { 22: '' }))).toEqual(['corrected 5']);
  });

  it('reports truncated, missing, refused and partly converted messages by line', async () => {
    expect(await imported(both.slice(0, both.lastIndexOf('|mmol')))).toEqual(['final 4', 'file-damaged 5']);
    expect(await imported(`\v${first}\u001C\r\v${second}`)).toEqual(['final 4', 'file-damaged 5']);
    expect(await imported(message('BHS|^~\\&', first, 'BTS|2'))).toEqual(['final 4', 'file-damaged 6']);
    expect(await imported(message(adt(1, 'A40'), adt(1, 'A01', pid(), 'AL1|1'), first))).toEqual([
      'final 4',
      'hl7-refused 1',
      'hl7-unconverted 4',
    ]);
  });
});

it.each([
  [['1950', '19500101'], '1950'],
  [['195007', '19500701'], '1950-07'],
  [['1950', '19500701'], '1950-07-01'],
  [['1950', '19510101'], '1951-01-01'],
  [['19500721', '1950'], '1950-07-21'],
  [['19500101'], '1950-01-01'],
])('takes the dates of birth %j for %s', (sent, birthDate) => {
  const messages = sent.map((date, i) => adt(i, 'A08', pid('Ann', { 7: date })));
  expect(stored('Patient', ...messages)).toMatchObject([{ birthDate }]);
});

describe('an allergy', () => {
  const lines = (...messages: string[]): string[] =>
    stored('AllergyIntolerance', ...messages).map((one) =>
      renderDisplayLine(displayResource(one), ENGLISH_DISPLAY_MESSAGES),
    );

  it.each([
    ['AL1|1|DA|70618^Penicillin|SV|Hives~Wheeze', [/Penicillin.*Hives.*Wheeze.*severe/]],
    ['AL1|1||LATEX|Life-threatening', [/LATEX.*Life-threatening/]],
    ['AL1|1||^Nuts||Rash\rAL1|2||^Nuts|Severe|Shock', [/Nuts.*Shock.*severe.*Rash/]],
    ['AL1|1||999^Kiwi\rAL1|2||999^Wool', [/Kiwi/, /Wool/]],
    ['AL1|1||NKA|U', [/no known allerg/i]],
  ])('reads an allergy from %j', (al1, expected) => {
    expect(lines(adt(1, 'A01', pid(), al1))).toEqual(expected.map((line) => expect.stringMatching(line)));
  });

  it('keeps the newest reaction in any order of arrival, and does not let a less detailed message erase it', async () => {
    const sent = ['AL1|1||^Nuts|MI|Rash', 'AL1|1||^Nuts|SV|Shock', 'AL1|1||^Nuts', 'NK1|1'];
    await inAnyOrder(
      sent.map((al1, i) => adt(i, 'A08', pid(), al1)),
      (all) =>
        expect(stored('AllergyIntolerance', ...all)).toMatchObject([
          { criticality: 'high', reaction: [{ manifestation: [{ text: 'Shock' }] }] },
        ]),
    );
  });
});
