/**
 * Tests real-world senders: other message types, faults that must not lose a result, and each sender's
 * quirks.
 */
import { describe, expect, it } from 'vitest';
import {
  at,
  categoryOf,
  emergencyViewLines,
  ENGLISH_DISPLAY_MESSAGES,
  parseLocalCodes,
} from '#client/clinical';
import { filed, FiledChart, messagesOf } from './filed-chart.ts';
import { adt, hour, message, msh, obr, obx, pid, segment, type Fields } from './messages.ts';

const CRITICAL = obx({ 5: '7.4', 8: 'HH' });
const oru = (...segments: string[]): string => message(msh(), pid(), obr(), ...segments);
const allergies = ({ context }: FiledChart): string =>
  emergencyViewLines(context, ENGLISH_DISPLAY_MESSAGES)
    .filter((line) => line.startsWith('Allergies'))
    .join('\n');

describe('a critical result', () => {
  it.each<[string, string | Buffer, string[]]>([
    ['zeros for a date of death', messagesOf('no-answer').join(''), []],
    ['a damaged file', messagesOf('damaged-file').join(''), ['OBX-5']],
    ['the event R30', messagesOf('point-of-care').join(''), []],
    ['a decimal comma', messagesOf('comma').join(''), []],
    ['the codes of a monitor', messagesOf('monitor').join(''), []],
    ['an invalid date of birth', message(msh(), pid('Ann', { 7: 'UNKNOWN' }), obr(), CRITICAL), ['PID-7']],
    ['an invalid OBX-14', oru(obx({ 5: '7.4', 8: 'HH', 14: '20260230' })), ['OBX-14']],
    ['an ISO time', message(msh({ 7: '2026-02-03T09:00:00Z' }), pid(), obr(), CRITICAL), []],
    ['no MSH-7 or MSH-10', message(msh({ 7: '', 10: '' }), pid(), obr(), CRITICAL), []],
    ['an unknown status', oru(obx({ 5: '7.4', 8: 'HH', 11: 'Q' })), ['OBX-11']],
    ['a result without a name', oru(CRITICAL, obx({ 3: '' })), ['OBX-3']],
    ['a line break in a note', oru(CRITICAL, 'NTE|||Phoned', 'to the ward'), ['no segment name']],
    ['a continuation', oru(CRITICAL.slice(0, 20), `ADD|${CRITICAL.slice(20)}`), []],
    ['an empty line in a note', oru('NTE|||a', 'ADD|', 'ADD|b', CRITICAL), []],
    ['a typographic tilde in MSH-2', oru(CRITICAL).replace('~', '˜'), ['MSH-2']],
    ['no OBR', message(msh(), pid(), obx({ 5: '7.4', 8: 'HH', 14: hour(8) })), []],
    ['the same test in two orders', oru(obx(), obr(), CRITICAL), []],
    ['a very long address', message(msh(), pid('Ann', { 11: 'a~'.repeat(40) }), obr(), CRITICAL), ['PID-11']],
    [
      'a wrong MSH-18',
      Buffer.from(message(msh({ 18: 'UNICODE UTF-8' }), pid('Zoë'), obr(), CRITICAL), 'latin1'),
      ['MSH-18'],
    ],
    ['a flag whose text alone is critical', oru(obx({ 3: 'X^Test', 8: 'H^Critical high' })), []],
    ['the flag CH in an admission', adt(9, 'A01', pid(), obx({ 8: 'CH' })), []],
    ['the flag Critical in an admission', adt(9, 'A01', pid(), obx({ 8: 'Critical' })), []],
    ['a flag in the alternate code', oru(obx({ 3: 'X^Test', 8: 'H^High^L^HH^^HL70078' })), []],
    ['two flags without codes', oru(obx({ 3: 'X^Test', 8: '^Critical~^High' })), []],
    [
      'a cancelled line before it',
      oru('OBX||TX|FILM|1|Not done||||||X', 'OBX||TX|FILM|2|Malaria seen|||AA|||F'),
      [],
    ],
    ['a surrounding admission message', adt(9, 'A01', pid(), CRITICAL), []],
  ])('raises its alert despite %s', (_, sent, problems) => {
    const chart = filed(sent);
    expect([chart.alerts, chart.problems]).toEqual([1, problems.map((one) => expect.stringContaining(one))]);
  });

  it.each(['R21', 'R22', 'R23', 'R24'])('keeps its own order and specimen in an OUL %s', (event) => {
    const [order, orc] = [(test: string) => obr({ 3: '', 4: test }), (number: string) => `ORC|SC||${number}`];
    const part = (test: string, specimen: string, result: string): string[] =>
      ({
        R21: [orc(test), order(test), `SPM|1|||^${specimen}`, result],
        R24: [order(test), orc(test), `SPM|1|||^${specimen}`, result],
      })[event] ?? [`SPM|1|||^${specimen}`, 'SAC', order(test), orc(test), result];
    const urine = obx({ 3: 'KU^Potassium', 5: '40' });
    const chart = filed(
      message(
        msh({ 9: `OUL^${event}` }),
        pid(),
        ...part('S', 'Serum', CRITICAL),
        ...part('U', 'Urine', urine),
      ),
    );
    expect(chart.ofType('DiagnosticReport').map((one) => at(one, 'identifier', 'value'))).toEqual(['S', 'U']);
    expect([chart.alerts, chart.latest]).toEqual([
      1,
      ['Potassium (Urine): 40 mmol/L', 'Potassium: 7.4 mmol/L'],
    ]);
  });
});

describe('an observation value', () => {
  it('keeps the exponent and letters of its unit, even with a wrong MSH-18', () => {
    const units = (...sent: string[]) =>
      filed(...sent)
        .ofType('Observation')
        .map((one) => at(one, 'valueQuantity', 'unit'));
    expect(units(...messagesOf('units')).join(' ')).toBe(
      'cells/mm^3 kg/m^2 mL/min/1.73m^2 x10^9/L 10^9/L mmol/L 10^3/mm^3',
    );
    expect(units(...messagesOf('mislabelled-text'))).toEqual(['µg/L']);
    expect(units(oru(obx({ 6: '/min^1/min^UCUM' }), obx({ 3: 'X', 6: 'mg/d^24 hours' })))).toEqual([
      '/min',
      'mg/d',
    ]);
  });

  it('marks a value as critical by a commonly used flag, and reports an unclear flag or number', () => {
    const chart = filed(...messagesOf('flags'), oru(obx({ 5: '1,234' })));
    expect([chart.alerts, chart.problems]).toEqual([
      4,
      [expect.stringContaining('OBX-8'), expect.stringContaining('comma')],
    ]);
  });

  it.each([
    [8, 11],
    [11, 8],
  ])('keeps both specimens when those of %i and %i become final', (...times) => {
    const specimen = (time: number, status: string): string[] => [
      obr({ 7: hour(time), 25: status }),
      obx({ 5: String(time), 11: status }),
    ];
    const chart = filed(
      message(msh(), pid(), ...specimen(8, 'P')),
      message(msh({ 7: hour(12) }), pid(), ...times.flatMap((time) => specimen(time, 'F'))),
    );
    expect(chart.ofType('Observation')).toMatchObject(
      [8, 11].map((value) => ({ status: 'final', valueQuantity: { value } })),
    );
  });

  it("keeps the report's comment when a message only makes its values final", () => {
    const chart = filed(oru('NTE|||Drawn above a drip', obx({ 11: 'P' })), oru(obx({ 5: '', 11: 'U' })));
    expect(chart.ofType('DiagnosticReport')).toMatchObject([
      { status: 'final', conclusion: 'Drawn above a drip' },
    ]);
  });

  it('trusts a laboratory section in OBR-24 more than an abbreviation in the name', () => {
    const chart = filed(message(msh(), pid(), obr({ 4: 'CD4^CD4 CELL CT', 24: 'HM' }), obx()));
    expect(chart.ofType('DiagnosticReport').map(categoryOf)).toEqual(['laboratory']);
  });

  it.each<[Fields, string[]]>([
    [{ 11: 'C' }, ['corrected']],
    [{ 5: '', 11: 'W' }, ['entered-in-error']],
    [{ 14: hour(2) }, ['final']],
  ])('of an admission follows an unflagged OBX of the same time: %j', (fields, statuses) => {
    const chart = filed(
      adt(1, 'A01', pid(), obx({ 5: '7.4', 8: 'HH', 14: hour(1) })),
      adt(2, 'A08', pid(), obx({ 14: hour(1), ...fields }), obx({ 3: 'NA', 14: hour(1) })),
    );
    expect(chart.ofType('Observation').map(({ status }) => status)).toEqual(statuses);
  });

  it.each<[string, string[], number]>([
    ['a flag', [obx({ 5: '', 8: 'HH', 11: 'U' })], 1],
    ['a null value', [obx({ 5: '""', 11: 'U' })], 0],
    ['no OBX', [], 0],
  ])('loses nothing when a change of status has %s', (_, segments, alerts) => {
    const chart = filed(
      oru('NTE|||Drawn above a drip', obx({ 11: 'P' })),
      message(msh({ 7: hour(10) }), pid(), obr({ 25: 'F' }), ...segments),
    );
    expect(chart.ofType('DiagnosticReport')).toMatchObject([{ conclusion: 'Drawn above a drip' }]);
    expect(chart.ofType('Observation')).toMatchObject([{ valueQuantity: { value: 4.1 } }]);
    expect(chart.alerts).toBe(alerts);
  });

  it('is a laboratory result if it is a count named CT', () => {
    const chart = filed(message(msh(), pid(), obr({ 4: '^CD4 CT' }), obx({ 3: 'CD4', 6: '/uL' })));
    expect(chart.ofType('Observation').map(categoryOf)).toEqual(['laboratory']);
  });

  it('is corrected by a message about its container alone', () => {
    const tube = (n: string, result: string): string => message(`SAC|||${n}`, obr({ 3: '', 4: n }), result);
    const head = message(msh({ 9: 'OUL^R21' }), pid());
    const chart = filed(
      message(head, tube('S1', obx({ 3: 'X' })), tube('S2', CRITICAL)),
      message(head, tube('S2', obx({ 11: 'C' }))),
    );
    expect(chart.ofType('Observation').map(({ status }) => status)).toEqual(['final', 'corrected']);
  });

  it('repeated values are not merged into one number, and a value from another day shows its date', () => {
    const chart = filed(
      oru(obx({ 3: '8867-4^Pulse^LN', 5: '60~120', 6: '/min' }), obx({ 14: hour(-48), 8: 'N/A' })),
    );
    expect([chart.alerts, chart.problems, chart.timeline]).toEqual([
      0,
      [],
      [
        expect.stringMatching(
          /: 60; 120 .*Potassium \(01-Feb-2026 00:00 UTC\): 4.1 mmol\/L \(no range or flag\)$/,
        ),
      ],
    ]);
  });

  it("stores a monitor's value as a vital sign, and does not replace it with the next reading", () => {
    const reading = (time: number, value: string): string =>
      oru(
        obx({
          2: '',
          3: '69641^MDC_DEV_ANALY_SAT_O2_MDS^MDC',
          4: '1.0.0.0',
          5: '',
          6: '',
          11: 'X',
          14: hour(time),
        }),
        obx({ 3: '150456^MDC_PULS_OXIM_SAT_O2^MDC', 4: '1.1.1.1', 5: value, 6: '262688^^MDC', 11: 'R' }),
      );
    const chart = filed(reading(7, '71'), reading(8, '98'));
    expect(chart.timeline).toEqual([
      expect.stringMatching(/Oxygen saturation \(.*07:00.*\): 71 %.*08:00.*: 98 %/),
    ]);
    expect(new Set([...chart.resources.values()].slice(1).map(categoryOf))).toEqual(new Set(['vital-signs']));
  });

  it.each([
    ['XR^XR Chest 2 views', 'imaging'],
    ['CT1^CT head without contrast', 'imaging'],
    ['CTNG^CT NG PCR', 'laboratory'],
    ['STI^GC/CT', 'laboratory'],
    ['SV^Sperm vitality', 'laboratory'],
    ['PET^Whole body PET/CT', 'imaging'],
    ['XR^XR Chest NG tube', 'imaging'],
    ['ECG^12-lead ECG', 'procedure'],
  ])('a result in the order %s is filed under %s when OBR-24 is missing', (test, category) => {
    const chart = filed(
      message(msh(), pid(), obr({ 4: test }), obx({ 2: 'TX', 3: 'R', 5: 'Normal', 6: '' })),
    );
    expect(chart.ofType('DiagnosticReport').map(categoryOf)).toEqual([category]);
  });
});

describe('an embedded file', () => {
  const pdf = '%PDF-1.4\n1 0 obj<</Type/Catalog>>endobj\ntrailer<</Root 1 0 R>>\n%%EOF\n';
  const data = btoa(pdf);
  const file = (value: string, fields: Fields = {}): string =>
    obx({ 2: 'ED', 3: 'PDF', 5: value, 6: '', ...fields });
  const whole = `^AP^PDF^Base64^${data}`;

  it.each<[string, string, number]>([
    ['the first component', messagesOf('file-in-first-component').join(''), 1],
    ['two segments', messagesOf('file-in-parts').join(''), 1],
    [
      'parts cut anywhere',
      oru(file(`^AP^PDF^Base64^${data.slice(0, 41)}`, { 4: '1' }), file(data.slice(41), { 4: '2' })),
      1,
    ],
    [
      'parts encoded one by one',
      oru(...[pdf.slice(0, 20), pdf.slice(20)].map((part) => file(`^AP^PDF^Base64^${btoa(part)}`))),
      1,
    ],
    ['a very short last part', oru(file(data.slice(0, -8)), file(data.slice(-8))), 1],
    [
      'a short last part without an encoding',
      oru(file(`^AP^PDF^${data.slice(0, -8)}`), file(`^AP^PDF^${data.slice(-8)}`)),
      1,
    ],
    ['a last part after the end mark', oru(file(data.slice(0, -1)), file(data.slice(-1))), 1],
    ['a header in a segment of its own', oru(file('^AP^PDF'), file(data)), 1],
    ['shifted components', oru(file(`application/pdf^Base64^${data}`)), 1],
    ['a text field', oru(file(data.slice(0, 40), { 2: 'TX' }), file(data.slice(40), { 2: 'TX' })), 1],
    [
      'lines under MIME headers',
      oru(
        ...['Content-Type: application/pdf', '', data.slice(0, 40), data.slice(40), ''].map((line) =>
          file(line),
        ),
      ),
      1,
    ],
    ['two whole files', oru(file(whole), file(whole)), 2],
  ])('reads an embedded file from %s', (_, sent, count) => {
    const chart = filed(sent);
    const files = Array.from({ length: count }, () => ({ contentType: 'application/pdf', data }));
    expect([chart.problems, chart.ofType('DiagnosticReport')]).toMatchObject([
      [],
      [{ presentedForm: files }],
    ]);
  });

  const encoded = (type: string, ...parts: string[]) =>
    parts.map((part) => file(`^AP^${type}^Base64^${btoa(part)}`));
  const rtf = (...parts: string[]) =>
    parts.map((part) => file(`^TEXT^RTF^A^${part.replaceAll('\\', '\\E\\')}`));
  const [start, picture] = ['%PDF-1.4\nstream\n', '\u00FF\u00D8\u00FF picture\n%%EOF'];
  const letters = ['PK\u0003\u0004', '\u00D0\u00CF\u0011\u00E0'].flatMap((mark) =>
    ['a', 'b'].map((one) => mark + one.repeat(13_000)),
  );
  const members = ['[Content_Types].xml..', '_rels/.rels'].map((name) => 'PK\u0003\u0004'.padEnd(30) + name);
  const word = btoa(members.join(''));
  const exif = [
    '\u00FF\u00D8\u00FF\u00E1\0\u0011Exif\0\0',
    'II*\0',
    '\u00FF\u00D8\u00FF\u00FF\u00D9scan\u00FF\u00D9',
  ];
  const photos = [`${exif.join('')}trailer`, exif.join('')];
  const padded = pdf + '\0'.repeat(2_000);

  it.each<[string, string[], string[]]>([
    ['a PDF whose second part begins with a picture', encoded('PDF', start, picture), [start + picture]],
    ['a picture after a whole PDF', encoded('PDF', pdf, picture), [pdf, picture]],
    ['a JPEG that is cut at its thumbnail', encoded('JPEG', ...exif), [exif.join('')]],
    ['two JPEG files, one with a trailer', encoded('JPEG', ...photos), photos],
    ['several Word files', encoded('MSWORD', ...letters), letters],
    ['a Word file that is cut between its members', encoded('DOCX', ...members), [atob(word)]],
    [
      'a Word file with a short last part',
      [word.slice(0, -9), word.slice(-9, -1)].map((part) => file(`^DOCX^${part}`)),
      [atob(word)],
    ],
    ['a padded PDF', encoded('PDF', padded), [padded]],
    ['a word after a PDF', [file(whole), file('POSITIVE')], [pdf, 'POSITIVE']],
    ['a short text', [file('^TEXT^^No fracture')], ['No fracture']],
    [
      'RTF in parts',
      rtf('{\\rtf1 No ', 'frac', 'ture\\par', 'No mass}'),
      ['{\\rtf1 No fracture\\par\nNo mass}'],
    ],
    ['two RTF files', rtf('{\\rtf1 a}', '{\\rtf1 b}'), ['{\\rtf1 a}', '{\\rtf1 b}']],
  ])('finds where each file ends in %s', (_, segments, files) => {
    const chart = filed(oru(...segments));
    expect([chart.problems, chart.ofType('DiagnosticReport')]).toMatchObject([
      [],
      [{ presentedForm: files.map((one) => ({ data: btoa(one) })) }],
    ]);
  });

  it('keeps a word that follows a PDF in a text field', () => {
    const chart = filed(oru(file(data, { 2: 'TX' }), file('POSITIVE', { 2: 'TX' })));
    expect(chart.ofType('Observation')).toMatchObject([{}, { valueString: 'POSITIVE' }]);
  });

  it('extracts a file from a CDA document that only wraps it', () => {
    const cda = btoa(`<ClinicalDocument><nonXMLBody><text representation="B64">${data}</text></nonXMLBody>`);
    const chart = filed(oru(file(`^TEXT^XML^Base64^${cda}`)));
    expect(chart.ofType('DiagnosticReport')).toMatchObject([{ presentedForm: [{ data }, { data: cda }] }]);
    expect(chart.timeline.join()).not.toContain('JVBER');
  });

  it('keeps two consecutive files separate when neither has a file signature', () => {
    const letter = file(`^TEXT^XML^Base64^${btoa('one')}`);
    expect(filed(oru(letter, letter)).ofType('DiagnosticReport')).toMatchObject([
      { presentedForm: [{}, {}] },
    ]);
  });

  it('reports a truncated file', () => {
    expect(filed(oru(file(whole.slice(0, -12)))).timeline).toEqual([
      expect.stringContaining('damaged or incomplete'),
    ]);
  });
});

describe('an allergy update', () => {
  const iam = (time: number, fields: Fields): string =>
    adt(time, 'A60', pid(), segment('IAM', { 2: 'DA', 3: 'PEN^Penicillin', 6: 'A', ...fields }));

  it.each(['allergy-a60', 'allergy-iam'])('replaces "none known" when sent in %s', (name) => {
    const messages = messagesOf(name);
    expect(allergies(filed(...messages.slice(0, 1)))).toContain('none known');
    expect(allergies(filed(...messages))).toMatch(/^Allergies: .*Penicillin.*Anaphylaxis/);
    expect(allergies(filed(...messages))).not.toMatch(/none known \(|document/);
  });

  it('updates, ends and restores the same entry as AL1, in any order', () => {
    const life = [
      adt(1, 'A01', pid(), 'AL1|1|DA|PEN^Penicillin'),
      iam(2, { 5: 'Rash', 6: 'U' }),
      iam(3, { 6: 'D' }),
    ];
    const statuses = (chart: FiledChart) =>
      chart.ofType('AllergyIntolerance').map((one) => at(one, 'clinicalStatus', 'coding', 'code'));
    expect([statuses(filed(...life)), statuses(filed(...life.toReversed()))]).toEqual([
      ['inactive'],
      ['inactive'],
    ]);
    expect(statuses(filed(...life, iam(4, {})))).toEqual(['active']);
    expect(statuses(filed(iam(1, {}), iam(2, { 6: 'D' }).replaceAll('EAST|', 'WEST|')))).toEqual([
      'active',
      'inactive',
    ]);
  });

  it.each(['AL1|1||^Abacavir', 'DG1|1||^HIV'])('adds the comment on %s to no result', (entry) => {
    const pulse = obx({ 3: '8867-4^Pulse^LN', 5: '70', 6: '/min', 14: hour(1) });
    const chart = filed(adt(1, 'A01', pid(), pulse, 'NTE|||At rest', entry, 'NTE|||Treated since 2019'));
    expect(chart.ofType('Observation')).toMatchObject([{ note: [{ text: 'At rest' }] }]);
  });

  it('reads each allergen that one AL1 lists', () => {
    const chart = filed(adt(1, 'A01', pid(), 'AL1|1|DA|^Penicillin~7980^Penicillin~^Codeine~'));
    expect(chart.ofType('AllergyIntolerance').map((one) => at(one, 'code', 'text'))).toEqual([
      'Penicillin',
      'Codeine',
    ]);
  });

  it('ignores a late removal of an allergy that a newer message lists', () => {
    const [allergy] = filed(iam(1, {}), iam(3, {}), iam(2, { 6: 'D' })).ofType('AllergyIntolerance');
    expect(at(allergy, 'clinicalStatus', 'coding', 'code')).toBe('active');
  });

  it.each<[Fields, Fields]>([
    [{ 17: 'U' }, { 17: 'C' }],
    [{ 9: 'IN' }, { 9: 'AL' }],
  ])('makes an allergy of %j when %j follows', (before, after) => {
    expect(filed(iam(1, before), iam(2, after)).timeline[0]).toBe('Allergy: Penicillin');
  });

  it.each<Fields>([{ 4: 'SV' }, { 5: 'Shock' }])('keeps the reaction if it has only %j', (part) => {
    expect(allergies(filed(iam(1, { 4: 'SV', 5: 'Shock' }), iam(2, part)))).toContain('Shock, severe');
  });

  it('ends an allergy only with the last of its numbered entries', () => {
    const chart = filed(iam(1, { 5: 'Shock', 7: '1' }), iam(2, { 5: 'Rash', 7: '2' }));
    expect(chart.timeline[0]).toMatch(/Shock.*Rash/);
    expect(chart.file([iam(3, { 6: 'D', 7: '2' })]).timeline[0]).toMatch(/^Allergy.*Shock/);
    expect(chart.file([iam(4, { 6: 'D', 7: '1' })]).timeline[0]).toMatch(/^Inactive/);
    expect(filed(iam(1, { 7: '2' }), iam(2, { 6: 'D', 7: '1' })).timeline[0]).toMatch(/^Inactive/);
  });

  const listed = (time: number, signs: string): string =>
    adt(time, 'A08', pid(), `AL1|1|DA|PEN^Penicillin||${signs}`);

  it.each([
    ['a listed allergy', listed(1, 'Shock'), { 7: '2' }],
    ['a listed allergy, without a number', listed(1, 'Shock'), {}],
    ['an entry without a number', iam(1, { 5: 'Shock' }), { 7: '2' }],
    ['a numbered entry, without a number', iam(1, { 5: 'Shock', 7: '1' }), {}],
  ])('adds its reaction to %s', (_name, earlier, number) => {
    expect(allergies(filed(earlier, iam(2, { 5: 'Rash', ...number })))).toMatch(/Shock.*Rash/);
    expect(allergies(filed(earlier, iam(2, { 5: 'Shock', ...number })))).not.toMatch(/Shock.*Shock/);
  });

  it.each([
    ['an update', [iam(2, { 5: 'Rash', 6: 'U', 7: '1' })]],
    ['an addition under the same number', [iam(2, { 5: 'Rash', 7: '1' })]],
    ['an addition after a removal', [iam(2, { 6: 'D', 7: '1' }), iam(3, { 5: 'Rash', 7: '2' })]],
    ['a later list', [listed(2, 'Rash')]],
  ])('has its reaction replaced by %s', (_name, later) => {
    const shown = allergies(filed(iam(1, { 5: 'Shock', 7: '1' }), ...later));
    expect([shown.includes('Rash'), shown.includes('Shock')]).toEqual([true, false]);
  });

  it.each(['a', 'ADD', 'A^Add^HL70323'])(
    'keeps a reaction and its certainty after the addition %s',
    (action) => {
      const chart = filed(listed(1, 'Shock'), iam(2, { 5: 'Nausea', 6: action, 9: 'IN', 17: 'U' }));
      expect(chart.timeline.join('\n')).toMatch(/^Allergy(?!.*unconfirmed).*Shock.*Nausea/m);
    },
  );

  it('keeps a grade without signs beside an added reaction', () => {
    const chart = filed(
      adt(1, 'A08', pid(), 'AL1|1|DA|PEN^Penicillin|life-threatening'),
      iam(2, { 4: 'MI', 5: 'Rash' }),
    );
    expect(allergies(chart)).toContain('life-threatening');
  });

  it.each<Fields>([{ 4: 'SV', 5: 'Rash' }, { 5: 'Rash~Hives' }])(
    'names a sign once after the addition %j',
    (more) => {
      const [allergy] = filed(listed(1, 'Rash'), iam(2, more)).ofType('AllergyIntolerance');
      expect(JSON.stringify(allergy?.['reaction']).match(/Rash/g)).toHaveLength(1);
    },
  );

  it.each([listed(3, 'Rash'), iam(3, { 5: 'Rash', 6: 'U' })])(
    'drops a reaction after a list or an update that equals the last addition: %#',
    (later) => {
      const chart = filed(listed(1, 'Shock'), iam(2, { 2: 'DA', 5: 'Rash' }));
      const kept = chart.ofType('AllergyIntolerance');
      expect(chart.file([iam(2.5, { 2: 'DA', 5: 'Rash' })]).ofType('AllergyIntolerance')).toEqual(kept);
      expect(allergies(chart.file([later]))).not.toContain('Shock');
    },
  );

  it.each([0, 1])('keeps the reaction of an entry that is only confirmed beside an addition: %i', (first) => {
    const segments = ['IAM|1||PEN^Penicillin||Rash|A|2', 'IAM|2||PEN^Penicillin|||U|1'];
    const both = adt(2, 'A60', pid(), segments[first], segments[1 - first]);
    expect(allergies(filed(iam(1, { 5: 'Shock', 7: '1' }), both))).toMatch(/Shock.*Rash/);
  });

  it('applies an update that follows an addition in one message', () => {
    const both = message(iam(2, { 5: 'Rash', 7: '2' }), 'IAM|2||PEN^Penicillin||Hives|U|1');
    const shown = allergies(filed(iam(1, { 5: 'Shock', 7: '1' }), both));
    expect(['Shock', 'Rash', 'Hives'].filter((sign) => shown.includes(sign))).toEqual(['Rash', 'Hives']);
  });

  it.each(['', 'Nausea'])(
    'does not weaken a listed allergy with the reaction "%s" by an addition',
    (signs) => {
      const chart = filed(listed(1, signs), iam(2, { 5: 'Nausea', 7: '2', 9: 'IN', 17: 'U' }));
      expect(chart.timeline.join('\n')).toMatch(/^Allergy(?!.*unconfirmed).*Nausea/m);
    },
  );

  it.each([listed(1, 'Shock'), iam(1, { 5: 'Shock' }), iam(1, { 5: 'Shock', 7: '1' })])(
    'gains the reaction of an entry that arrives after a further one: %#',
    (late) => {
      const chart = filed(iam(2, { 5: 'Nausea', 7: '2', 9: 'IN', 17: 'U' }), late);
      expect(chart.timeline.join('\n')).toMatch(/^Allergy(?!.*unconfirmed).*Shock.*Nausea/m);
      expect(chart.file([late]).written).toBe(0);
    },
  );

  it.each([
    listed(2, 'Rash'),
    iam(2, { 5: 'Rash', 7: '1' }),
    iam(2, { 5: 'Rash', 6: 'U', 7: '1' }),
    iam(2, { 6: 'D', 7: '1' }),
  ])('ignores a late reaction that a newer message has replaced: %#', (newer) => {
    const chart = filed(newer, iam(3, { 5: 'Hives', 7: '2' }), iam(1, { 5: 'Shock', 7: '1' }));
    expect(JSON.stringify(chart.ofType('AllergyIntolerance'))).not.toContain('Shock');
  });

  it('does not regain an erased reaction from a resend', () => {
    const chart = filed(listed(1, 'Shock'));
    chart.resources.delete(`AllergyIntolerance/${String(chart.ofType('AllergyIntolerance')[0]?.['id'])}`);
    chart.file([iam(2, { 5: 'Rash' }), listed(1, 'Shock').replace(/(\^A08[^|]*\|)/, '$1again')]);
    expect(chart.ofType('DocumentReference')).toHaveLength(3);
    expect(allergies(chart)).toMatch(/^(?!.*Shock).*Rash/);
  });

  it('drops a sign that a later list leaves out', () => {
    expect(allergies(filed(listed(1, 'Rash~Hives'), listed(2, 'Rash')))).not.toContain('Hives');
  });

  it('is not weakened by a further numbered entry', () => {
    const chart = filed(iam(1, { 5: 'Shock', 7: '1' }), iam(2, { 5: 'Nausea', 7: '2', 9: 'IN', 17: 'U' }));
    expect(chart.timeline[0]).toMatch(/^Allergy(?!.*unconfirmed).*Shock/);
  });

  it('ends an intolerance after a message that did not name the kind', () => {
    const sent = ['IN', '', 'AL'].map((kind, i) => iam(i, { 5: 'Rash', 9: kind }));
    expect(filed(...sent).timeline[0]).toMatch(/^Allergy/);
  });

  it('adds a comment that an earlier one denied', () => {
    const notes = ['NOT TESTED', 'TESTED', 'TESTED'].map((text, i) => message(iam(i, {}), `NTE|||${text}`));
    expect(filed(...notes).ofType('AllergyIntolerance')[0]?.['note']).toHaveLength(2);
  });

  it('reads an allergy from IAR segments and from a result', () => {
    expect(allergies(filed(message(iam(1, {}), 'IAR|^Wheeze|SV')))).toMatch(/Wheeze, severe/);
    expect(allergies(filed(oru(obx(), 'AL1|1||^Iodine')))).toContain('Iodine');
  });

  it('warns only if a message may contain an allergy that was not converted', () => {
    const after = (...more: string[]): string =>
      allergies(filed(adt(1, 'A01', pid(), 'AL1|1||NKA'), adt(2, 'A08', pid(), ...more)));
    expect(after('OBX|1|ST|^Smoker||No', 'DG1|1||^Pneumonia')).not.toContain('document');
    expect(after('DG1|1||^Anaphylaxis')).toContain('document');
    expect(after('IAM|1||||Shock')).toContain('document');
  });
});

describe('a routine event', () => {
  it("changes nothing but the visit's class, and is grouped under that visit on the timeline", () => {
    const arrival = adt(1, 'A04').replace('PV1||I', 'PV1||E');
    const chart = filed(
      arrival,
      adt(2, 'A06'),
      ...['A09', 'A15', 'A16', 'A21'].map((event, i) => adt(3 + i, event)),
    );
    expect([chart.timeline, chart.problems]).toEqual([['In progress: inpatient encounter'], []]);
    expect(chart.ofType('DocumentReference')).toHaveLength(6);
  });

  it('undoes no later change to the patient when it is replayed', () => {
    const sent = adt(1, 'A08', pid('Ann', { 11: '1 Old Road' }));
    const chart = filed(sent);
    const [patient] = chart.ofType('Patient');
    chart.resources.set('Patient/p', {
      ...patient,
      resourceType: 'Patient',
      address: [{ text: '2 New Road' }],
    });
    expect(chart.file([sent]).written).toBe(0);
  });

  it('does not shorten a name or a time of death', () => {
    const full = adt(1, 'A08', pid('Ann', { 5: 'Lind^Ann^Marie', 29: hour(1) }));
    const short = adt(2, 'A08', pid('Ann', { 5: 'Lind^A^M.', 29: '2026' }));
    expect(filed(full, short).ofType('Patient')).toEqual(filed(full).ofType('Patient'));
  });

  it('reports a routine event that moves or deletes something', () => {
    expect(filed(adt(1, 'A45')).problems).toEqual([expect.stringContaining('A45 is kept but not applied')]);
  });
});

describe('a document', () => {
  const mdm = (time: number, event: string, txa: Fields, ...lines: string[]): string =>
    message(
      msh({ 7: hour(time), 9: `MDM^${event}`, 10: `D${time}` }),
      pid(),
      segment('TXA', { 2: 'DS', 12: 'D1', 17: 'AU', ...txa }),
      ...lines.map((line, i) => obx({ 2: 'TX', 3: 'TEXT', 4: String(i + 1), 5: line, 6: '' })),
    );
  const first = mdm(1, 'T02', { 17: 'PA' }, 'Do not', 'drive.');

  it.each<[string, string, string[]]>([
    ['signed', mdm(2, 'T03', {}), ['Discharge summary: Do not drive.']],
    ['signed with an empty OBX', mdm(2, 'T03', {}, ''), ['Discharge summary: Do not drive.']],
    [
      'signed with a link',
      message(mdm(2, 'T03', {}), 'OBX||RP|URL||D1^ARCHIVE'),
      ['Discharge summary: Do not drive.'],
    ],
    [
      'signed with a name',
      message(mdm(2, 'T04', {}), 'OBX||CE|SIG||^Dr Berg'),
      ['Discharge summary: Do not drive.'],
    ],
    ['edited', mdm(2, 'T08', {}, 'May drive.'), ['Discharge summary: May drive.']],
    [
      'replaced',
      mdm(2, 'T10', { 12: 'D2', 13: 'D1' }, 'May drive.'),
      ['Discharge summary: May drive.', 'Superseded: Discharge summary (preliminary): Do not drive.'],
    ],
    [
      'added to',
      mdm(2, 'T06', {}, 'For a month.'),
      ['Discharge summary (addendum): For a month.', 'Discharge summary (preliminary): Do not drive.'],
    ],
    ['cancelled', mdm(2, 'T11', {}), ['Entered in error: Discharge summary']],
  ])('applies the change in either order of arrival when a document is %s', (_, change, timeline) => {
    for (const sent of [
      [first, change],
      [change, first],
    ]) {
      const chart = filed(...sent);
      expect(chart.timeline.toSorted()).toEqual(timeline);
      expect(chart.file(sent).written).toBe(0);
    }
  });

  it.each([
    ['DF', 'Discharge summary: Line 2.'],
    ['DP', 'Discharge summary: Line 2.'],
    ['DC', 'Discharge summary: Line 2.'],
    ['FW', 'Discharge summary: Line 1.'],
    ['DD', 'Entered in error: Discharge summary'],
  ])('leaves out the deleted lines among %s', (statuses, shown) => {
    const lines = statuses.split('').map((status, i) => `OBX||TX|TEXT||Line ${i + 1}.||||||${status}`);
    expect(filed(first, message(mdm(2, 'T08', {}), ...lines)).timeline).toEqual([shown]);
  });

  it.each([
    ['', 'superseded'],
    ['AV', 'current'],
  ])('an obsolete document that is signed with TXA-19 "%s" is %s', (availability, status) => {
    const chart = filed(first, mdm(2, 'T03', { 19: 'OB' }), mdm(3, 'T03', { 19: availability }));
    expect(chart.ofType('DocumentReference')[0]).toMatchObject({ status });
  });

  it('withdraws its results when it is cancelled, unless another message has them too', () => {
    const result = obx({ 5: '7.4', 8: 'HH', 14: hour(1) });
    const [letter, cancellation] = [message(first, result), mdm(2, 'T11', {})];
    const charts = [
      filed(letter, cancellation),
      filed(cancellation, letter),
      filed(letter, message(cancellation, result)),
      filed(letter, adt(1, 'A01', pid(), result), cancellation),
      filed(letter, cancellation, message(mdm(3, 'T02', { 12: 'D2' }, 'Rest.'), result)),
    ];
    expect(charts.map(({ alerts }) => alerts)).toEqual([0, 0, 0, 1, 1]);
  });

  it.each([
    ['a notification', mdm(4, 'T03', {})],
    ['a late addendum', mdm(2, 'T06', { 12: 'D2', 13: 'D1' }, 'For a month.')],
  ])('stays cancelled despite %s', (_, late) => {
    const { timeline } = filed(first, mdm(3, 'T11', {}), late);
    expect(timeline.filter((line) => !line.startsWith('Entered in error'))).toEqual([]);
  });

  it('knows an addendum that 0.9.0 stored with its line breaks unread', () => {
    const addendum = (time: number, text: string, txa: Fields = {}): string => mdm(time, 'T06', txa, text);
    const [text, unread] = ['For a\\.BR\\month.', 'For a\\E\\.BR\\E\\month.'];
    const addenda = (chart: FiledChart): unknown[] =>
      chart.ofType('DocumentReference').flatMap(({ relatesTo, status }) => (relatesTo ? [status] : []));
    expect(addenda(filed(first, addendum(2, unread), addendum(3, text)))).toEqual(['current']);
    // Release 0.10.0 may have stored it a second time.
    const twice = filed(first, addendum(2, text), addendum(3, unread));
    expect(addenda(twice.file([addendum(4, text, { 19: 'CA' })]))).toEqual([
      'entered-in-error',
      'entered-in-error',
    ]);
  });

  it('marks a cancelled value', () => {
    expect(filed(message(first, obx({ 11: 'X' }))).timeline[0]).toContain('4.1 mmol/L (cancelled)');
  });

  it('withdraws only its own results from a shared report', () => {
    const pulse = obx({ 3: '8867-4^Pulse^LN', 5: '70', 6: '/min', 14: hour(1) });
    const letter = message(first, obx({ 8: 'HH', 14: hour(1) }));
    const chart = filed(letter, adt(1, 'A01', pid(), pulse), mdm(2, 'T11', {}));
    expect(chart.ofType('Observation').map(({ status }) => status)).toEqual(['entered-in-error', 'final']);
  });

  it('corrects no result by quoting it, or by another value of the same day', () => {
    const day = { 14: '20260203' };
    for (const chart of [
      filed(oru(CRITICAL), message(mdm(10, 'T02', {}), obr(), obx({ 5: '7' }))),
      filed(message(first, obx({ ...day, 5: '7.4', 8: 'HH' })), adt(5, 'A08', pid(), obx(day))),
    ])
      expect(chart.ofType('Observation')).toMatchObject([{ valueQuantity: { value: 7.4 } }]);
  });

  it('keeps the comment of a report that it quotes', () => {
    const chart = filed(oru('NTE|||Haemolysed', CRITICAL), message(mdm(10, 'T02', {}), obr(), CRITICAL));
    expect(chart.ofType('DiagnosticReport')).toMatchObject([{ conclusion: 'Haemolysed' }]);
  });

  it('is replaced when TXA-13 leaves out its namespace', () => {
    const chart = filed(
      mdm(1, 'T02', { 12: 'D1^EHR' }, 'Do not drive.'),
      mdm(2, 'T10', { 12: 'D2^EHR', 13: 'D1' }, 'May drive.'),
    );
    expect(chart.timeline[0]).toMatch(/^Superseded/);
  });

  it('a document that was only announced is shown as having no text or file', () => {
    expect(filed(message(mdm(1, 'T01', {}), 'NTE|||Urgent')).timeline).toEqual([
      expect.stringContaining('No text or file'),
    ]);
  });

  it('files a document in the document category, together with its original', () => {
    expect(filed(first).ofType('DocumentReference').map(categoryOf)).toEqual(['document', 'document']);
  });
});

describe('a sender’s quirks', () => {
  const habits = {
    category: 'procedure',
    obx14: 'reported',
    zone: 'Asia/Tokyo',
    flags: [{ flag: 'C', means: 'critical' }],
  };
  const codes = (...senders: object[]) => parseLocalCodes(JSON.stringify({ version: 1, senders }));
  const sent = oru(obx({ 3: 'X^Test', 8: 'C', 14: hour(9) }));

  it("applies a sender’s quirks only to that sender's messages", () => {
    const own = new FiledChart(
      codes({ facility: 'EAST' }, { facility: 'EAST', application: 'LAB', ...habits }),
    ).file([sent]);
    const other = new FiledChart(codes({ facility: 'WEST', ...habits })).file([sent]);
    const facts = (chart: FiledChart) => {
      const [result] = chart.ofType('Observation');
      return [categoryOf(result), result?.['effectiveDateTime'], chart.alerts, chart.problems.length];
    };
    expect(facts(own)).toEqual(['procedure', '2026-02-03T08:00:00+09:00', 1, 0]);
    expect(facts(other)).toEqual(['laboratory', '2026-02-03T08:00:00Z', 0, 1]);
  });

  it.each([{ flags: habits.flags }, { senders: [{ facility: 'EAST', flags: habits.flags }] }])(
    'make a result of an admission’s OBX with a local critical flag: %j',
    (file) => {
      const chart = new FiledChart(parseLocalCodes(JSON.stringify({ version: 1, ...file })));
      chart.file([adt(9, 'A01', pid(), obx({ 8: 'C' }), obx({ 3: 'X', 8: 'ZZ' }))]);
      expect([chart.ofType('Observation').length, chart.problems]).toEqual([1, []]);
    },
  );

  it.each([
    ['C^Call the doctor', 'critical', 1],
    ['CL^Clotted', 'abnormal', 0],
    ['CH^Critical', 'high', 1],
    ['CH^Value critical', 'normal', 1],
  ])('read %s by an entry for its code that means %s', (sent, means, alerts) => {
    const flags = [{ flag: sent.split('^')[0], means }];
    const chart = new FiledChart(parseLocalCodes(JSON.stringify({ version: 1, flags })));
    chart.file([oru(obx({ 3: 'X^Test', 8: sent }))]);
    expect([chart.alerts, chart.problems]).toEqual([alerts, []]);
  });

  it('are validated when the configuration file is read', () => {
    expect(() => codes({ facility: 'EAST', zone: 'Mars' })).toThrow('senders[0].zone');
    expect(() => codes({ facility: 'EAST' }, { facility: 'EAST' })).toThrow('listed twice');
  });
});
