/** Tests that a result is shown as it was sent. */
import { describe, expect, it } from 'vitest';
import {
  at,
  emergencyViewLines,
  ENGLISH_DISPLAY_MESSAGES,
  keywordsOf,
  parseLocalCodes,
} from '#client/clinical';
import { decodeSegments, Hl7Conflict } from '#client/clinical/hl7';
import { fieldsOf } from '../../../../client/clinical/hl7/result-fields.ts';
import { filed, FiledChart, messagesOf } from './filed-chart.ts';
import { adt, hour, message, msh, obr, obx, pid, segment, type Fields } from './messages.ts';

const oru = (...segments: string[]): string => message(msh(), pid(), ...segments);
const later = (...segments: string[]): string => message(msh({ 7: hour(20), 10: '2' }), pid(), ...segments);
const spm = (fields: Fields): string => segment('SPM', fields);
const finding = (text: string, fields: Fields = {}): string =>
  obx({ 2: 'TX', 3: 'DX^Diagnosis', 5: text, 6: '', ...fields });
const each = (chart: FiledChart, ...path: string[]): unknown[] =>
  chart.ofType('Observation').map((one) => at(one, ...path));
const sites = (chart: FiledChart): string[] =>
  chart.ofType('Observation').map((one) => [at(one, 'bodySite', 'text'), one['valueString']].join(': '));
const upTo = (length: number): number[] => Array.from({ length }, (_, i) => i + 1);

describe('a marker in any component', () => {
  const USUAL: Record<string, Fields> = {
    ORC: { 1: 'RE' },
    OBR: { 3: 'A1', 4: 'LYT', 7: hour(8) },
    TQ1: { 1: '1' },
    OBX: { 2: 'NM', 3: 'K', 5: '4.1', 11: 'F' },
    TCD: { 1: '' },
    NTE: { 1: '1' },
    ZXY: { 1: '' },
    SPM: { 1: '1' },
    SAC: { 1: '' },
  };
  const LENGTHS = { ORC: 38, OBR: 55, TQ1: 14, OBX: 34, TCD: 11, NTE: 10, ZXY: 3, SPM: 35, SAC: 49 };
  const COMPONENTS = 25;
  /** The components of a coded value that identify no code system or value set. */
  const WORDS = [1, 2, 4, 5, 9, 10, 11];
  const marker = (n: number): string => `zq${n}x`;

  function isAdministrative(line: string, component: number, isCodedValue: boolean): boolean {
    const [field] = fieldsOf(decodeSegments(Buffer.from(message(msh(), line)))[1]!);
    if (field.place === 'OBX-6') return component === 3;
    const isCoded = isCodedValue || (field.words === 'coded' && !field.place.includes('.'));
    return field.use === 'administrative' || (isCoded && !WORDS.includes(component));
  }

  /** @returns everything that a reader sees, or undefined if the message is blocked or staff are told about this field */
  function shown(name: string, position: number, fields: Fields): string | undefined {
    try {
      const chart = filed(
        oru(
          ...Object.entries(USUAL).map(([one, usual]) =>
            segment(one, { ...usual, ...(one === name && fields) }),
          ),
        ),
      );
      if (chart.problems.some((problem) => problem.startsWith(`${name}-${position} is not`)))
        return undefined;
      return JSON.stringify([chart.timeline, chart.latest, chart.alsoSent, each(chart, 'referenceRange')]);
    } catch (error) {
      if (error instanceof Hl7Conflict) return undefined;
      throw error;
    }
  }

  function lost(name: string, position: number, prefix: string, type = 'NM'): string[] {
    const read = (value: string) =>
      shown(name, position, { ...(name === 'OBX' && { 2: type }), [position]: prefix + value });
    const alone = (n: number): string => '^'.repeat(n - 1) + marker(n);
    const wanted = upTo(COMPONENTS).filter(
      (n) => !isAdministrative(segment(name, { [position]: alone(n) }), n, type === 'CWE'),
    );
    const together = wanted.length === 0 ? '' : read(upTo(COMPONENTS).map(marker).join('^'));
    const isShownWhole =
      fieldsOf(decodeSegments(Buffer.from(message(msh(), segment(name, { [position]: 'x' }))))[1]!)[0].use ===
      'shown';
    return wanted
      .filter((n) => (isShownWhole ? together : read(alone(n)))?.includes(marker(n)) === false)
      .map((n) => `${name}-${position}.${n} ${prefix}`);
  }

  it.each(Object.entries(LENGTHS))('of %s appears, blocks or is administrative', (name, length) => {
    expect(
      upTo(length).flatMap((position) => ['', 'P~'].flatMap((prefix) => lost(name, position, prefix))),
    ).toEqual([]);
  });

  it.each(['SN', 'CWE', 'TX', 'RP'])('of a value of type %s appears', (type) => {
    expect(lost('OBX', 5, '', type)).toEqual([]);
  });
});

describe("a laboratory's own way of writing", () => {
  const potassium = obx({ 3: 'K^Potassium', 5: '42', 6: 'mmol/L' });

  it.each([
    ['U^Urine', 'Urine', 0],
    ['03^Urin^LAB', 'Urin', 0],
    ['L^Liquor', 'Liquor', 0],
    ['UR^Urine', 'UR', 0],
    ['B^Blood', 'B', 1],
    ['BLD^EDTA', 'BLD', 1],
    ['SU^Serum and urine', 'SU', 1],
    ['SER&Serum^Urine', 'Serum', 1],
    ['^^URINE', 'URINE', 0],
    ['^^Spinal fluid', 'Spinal fluid', 0],
    ['U^^Spot urine', 'U, Spot urine', 0],
    ['UR^^Urine', 'UR', 0],
    ['BLD^^Urine', 'BLD', 1],
    ['B^^Urine to follow', 'B', 1],
  ])('reads the specimen source %s as %s', (source, specimen, alerts) => {
    const chart = filed(oru(obr({ 7: '202602030800', 15: source }), potassium));
    expect([each(chart, 'specimen', 'display'), chart.alerts]).toEqual([[specimen], alerts]);
  });

  it.each([
    ...['Spontanurin', '24h Sammelurin', 'MSU', 'LCR', 'Liquide céphalo-rachidien', 'بول'].map(
      (one) => [one, 0] as const,
    ),
    // These cannot be told from a tube of blood.
    ...['Gold top', 'Mocz', 'Serum Sammelurin'].map((one) => [one, 1] as const),
  ])(
    'shows the specimen %s beside a result without a code or a range, which raises %i alerts',
    (name, alerts) => {
      const chart = filed(oru(obr(), obx({ 3: 'GLU^Glucose', 5: '1.9' }), spm({ 4: `^${name}` })));
      expect([chart.alerts, chart.timeline]).toEqual([alerts, [expect.stringContaining(name)]]);
    },
  );

  it('shows a source’s remark beside the result, where it silences nothing', () => {
    const chart = filed(oru(obr({ 7: '202602030800', 15: '^^Nervenwasser, urine to follow' }), potassium));
    expect([each(chart, 'note', 'text'), chart.alerts]).toEqual([
      ['Specimen source: Nervenwasser, urine to follow'],
      1,
    ]);
  });

  it('keeps the site beside a specimen that is written as one coded value', () => {
    const chart = filed(oru(obr({ 15: 'U^Urine^^Kidney^Left' }), finding('Clear')));
    expect([sites(chart), chart.alsoSent]).toEqual([['Kidney, Left: Clear'], [[]]]);
  });

  it('breaks a line at a command in capitals', () => {
    expect(each(filed(oru(obr(), finding('Polyp\\.BR\\Benign'))), 'valueString')).toEqual(['Polyp\nBenign']);
  });

  it('marks no value by a range whose bounds are reversed', () => {
    const { timeline } = filed(oru(obr(), obx({ 3: 'INR^INR', 5: '1.01', 6: '', 7: '1.15-0.90' })));
    expect(timeline).toEqual([expect.stringContaining('1.01')]);
    expect(timeline[0]).not.toMatch(/\b(low|high)\b/);
  });

  it.each([
    [{ 5: '7.2' }, true],
    [{ 2: 'ST', 3: '^K+^M', 5: '7.2' }, true],
    [{ 3: '15074-8^Glucose^LN', 5: '1.5' }, true],
    [{ 3: '59408-5^SpO2^LN', 5: '89', 6: '%' }, false],
  ])('alerts about %j under the flag N, and marks it unless it is a vital sign', (fields, isMarked) => {
    const { alerts, timeline } = filed(oru(obr(), obx({ ...fields, 8: 'N' })));
    expect([alerts, timeline.join().includes('critical')]).toEqual([1, isMarked]);
  });

  describe('an isolate in two segments', () => {
    const isolate = (subId: string, type: string, value: string): string =>
      obx({ 2: type, 3: 'ISOLATE^ISOLATE', 4: subId, 5: value, 6: '' });
    const panel = (subId: string, flag: string): string[] => [
      obr({ 4: 'SENS^Sensitivities', 26: `ISOLATE^${subId}` }),
      obx({ 2: 'ST', 3: 'VM^Amoxicillin', 5: 'VM', 6: '', 8: flag }),
    ];
    const culture = obr({ 4: 'URNC^Urine culture' });
    const [first, second] = ['Klebsiella oxytoca', 'Proteus mirabilis'];

    it.each(['10,000 - 100,000 CFU/mL', 'Heavy growth of', '+++'])(
      'is its organism, and not %s',
      (growth) => {
        const growthFirst = [first, second].flatMap((name, i) => [
          isolate(`${i + 1}`, 'ST', growth),
          isolate(`${i + 1}`, 'CE', `X${i}^${name}`),
        ]);
        const growthLast = [1, 0, 3, 2].map((i) => growthFirst[i]);
        const panels = [...panel('1', 'R'), ...panel('2', 'S')];
        for (const lines of [growthFirst, growthLast])
          for (const chart of [
            filed(oru(culture, ...lines, ...panels)),
            filed(oru(culture, ...lines), later(...panels)),
          ])
            expect(each(chart, 'derivedFrom', 'display').filter(Boolean)).toEqual([first, second]);
      },
    );
  });

  it('keeps a routing flag and a printout in their report, but out of the latest results', () => {
    const flag = obx({ 2: 'CE', 3: 'DESTDMP^Destinataire DMP^MetaDMPMSS', 5: 'Y', 6: '' });
    const chart = filed(oru(obr(), obx(), flag, finding('K 4.1', { 3: 'TXT^Display^AUSPDI' })));
    expect(chart.latest).toEqual(['Potassium: 4.1 mmol/L']);
    expect(chart.timeline).toEqual([expect.stringMatching(/Destinataire DMP: Y.*Display: K 4\.1/)]);
  });

  it('names a report’s sections by their suffixes, and an analyser’s test by its code', () => {
    const sections = ['&GDT', '70450&IMP', '&ADT'].map((code) => finding('Clear', { 3: code }));
    expect(filed(oru(obr({ 4: 'CT^CT head' }), ...sections)).timeline).toEqual([
      'CT head: Description: Clear; Impression: Clear; Addendum: Clear',
    ]);
    expect(filed(oru(obr(), obx({ 3: 'K+^M', 7: '3.5-5.1' }))).timeline).toEqual([
      'Electrolytes: K+ (M): 4.1 mmol/L',
    ]);
  });

  it('does not call a test unnamed because its name has a digit', () => {
    const { timeline } = filed(oru(obr(), obx({ 3: 'EP4^Alpha-1-globulin', 5: '2.1', 6: '%' })));
    expect(timeline).toEqual([expect.stringMatching(/: Alpha-1-globulin \(EP4\): 2\.1/)]);
  });
});

describe('"Also sent"', () => {
  it('leaves out a withdrawn value', () => {
    const organisms = ['OBX||CWE|ORG|1|^Escherichia coli||||||F', 'OBX||CWE|ORG|2|^Klebsiella||||||W'];
    expect(filed(oru(obr(), ...organisms)).alsoSent).toEqual([[]]);
  });

  it('is empty if everything was converted', () => {
    const specimen = spm({
      2: 'S1',
      4: 'SER^Serum^HL70487',
      8: '^Arm',
      11: 'P',
      17: hour(8),
      24: 'HEM^Hemolyzed',
    });
    const result = obx({ 4: '1', 7: '3.5-5.1', 8: 'N', 14: hour(8) });
    expect(
      filed(oru('ORC|RE', obr({ 25: 'F' }), result, 'NTE|1|L|Phoned: Dr A, 9:00', specimen)).alsoSent,
    ).toEqual([[]]);
  });

  it('keeps each field with its order and result, and out of the entries and their keywords', () => {
    const chart = filed(
      oru(
        obr({ 13: 'zqreason' }),
        obx({ 17: 'zqmethod', 23: 'zqlab' }),
        obx({ 3: 'NA', 23: 'zqlab' }),
        obr({ 3: 'A2' }),
        obx(),
        'ZDS|zqlocal',
      ),
    );
    expect(chart.alsoSent).toEqual([
      [
        'Clinical information (OBR-13): zqreason',
        'Method (OBX-17), 2823-3 Potassium: zqmethod',
        'Laboratory (OBX-23): zqlab',
      ],
      ['ZDS-1: zqlocal'],
    ]);
    const stored = [...chart.resources.values()].map((one) => [
      { ...one, content: [] },
      keywordsOf(one, { category: 'laboratory', month: 'all' }),
    ]);
    expect(JSON.stringify(stored)).not.toContain('zq');
  });

  it('follows a correction of the side, and does not let a late message bring the old side back', () => {
    const sent = [
      oru(obr({ 13: 'Lump', 15: '^^^Breast^Left', 39: 'Old' }), finding('Benign')),
      later(obr({ 15: '^^^Breast^Right', 39: 'New' }), finding('Benign', { 11: 'C' })),
    ];
    expect(() => filed(...sent.toReversed())).toThrow('unclear');
    const chart = filed(...sent);
    expect([sites(chart), chart.alsoSent]).toEqual([
      ['Breast, Right: Benign'],
      [['Collector’s comment (OBR-39): New', 'Clinical information (OBR-13): Lump']],
    ]);
  });
});

describe('a site', () => {
  const [left, right] = ['Left', 'Right'].map((side) =>
    spm({ 2: side, 4: '^Tissue', 8: '^Breast', 9: `^${side}` }),
  );
  const [malignant, benign] = ['Invasive carcinoma.', 'Benign tissue.'];

  it.each<[string, string[]]>([
    ['OBR-15', messagesOf('two-sites')],
    [
      'OBX-20',
      [oru(obr(), finding(malignant, { 20: '^Breast~^Left' }), finding(benign, { 20: '^Breast~^Right' }))],
    ],
    ['specimens before their results', [oru(obr(), left, finding(malignant), right, finding(benign))]],
    [
      'specimens before their orders',
      [message(msh({ 9: 'OUL^R22' }), pid(), left, obr(), finding(malignant), right, obr(), finding(benign))],
    ],
    [
      'the specimen in OBX-33',
      [oru(obr(), finding(malignant, { 33: 'Left' }), finding(benign, { 33: 'Right' }), right, left)],
    ],
    [
      'two messages with one order number',
      [oru(obr(), finding(malignant), left), later(obr(), finding(benign), right)],
    ],
  ])('is taken from %s', (_, sent) => {
    const chart = filed(...sent);
    expect(sites(chart)).toEqual([`Breast, Left: ${malignant}`, `Breast, Right: ${benign}`]);
    expect(chart.timeline.join()).toMatch(/Left.*carcinoma.*Right.*Benign/);
  });

  it('is not guessed among several specimens or reports', () => {
    const chart = filed(oru(obr(), finding(malignant), left, right));
    expect([sites(chart), chart.timeline]).toEqual([
      [`: ${malignant}`],
      [expect.stringMatching(/Left; .*Right/)],
    ]);
    const both = filed(oru(obr(), finding(malignant), left), later(obr(), finding(benign), right));
    expect(() => both.file([later(obr(), finding('Unclear', { 11: 'C' }))])).toThrow('any of several');
  });
});

describe('a specimen', () => {
  const CRITICAL = obx({ 5: '7.4' });

  it.each([
    ['a control in SPM', messagesOf('control-sample').join(''), 'control'],
    ['a calibrator in OBR-15', oru(obr({ 15: '^^^^^^C' }), CRITICAL), 'control'],
    [
      'a control in SAC',
      message(msh({ 9: 'OUL^R21' }), pid(), 'SAC||||||^^^^^^Q', obr(), CRITICAL),
      'control',
    ],
    ['of an unknown role', oru(obr(), CRITICAL, spm({ 11: '^Donor' })), 'other than'],
    ['rejected', messagesOf('haemolysed').join(''), 'rejected'],
  ])('blocks its values if it is %s', (_, sent, reason) => {
    expect(() => filed(sent)).toThrow(reason);
    expect(new FiledChart().file([sent], true).timeline.join()).toMatch(/Specimen r(?:ole|ejected): /);
  });

  it('does not keep the patient’s other orders out if it is a control', () => {
    const chart = filed(oru(obr(), CRITICAL, spm({ 11: 'Q' }), obr({ 3: 'A2' }), obx(), spm({ 11: 'P' })));
    expect([chart.latest, chart.problems]).toEqual([
      ['Potassium: 4.1 mmol/L'],
      [expect.stringContaining('left out')],
    ]);
  });

  it('blocks neither a withdrawal nor the news of its rejection', () => {
    expect(filed(oru(obr(), CRITICAL), later(obr(), obx({ 11: 'W' }), spm({ 11: 'Q' }))).latest).toEqual([]);
    for (const order of [[obr({ 25: 'X' })], [obr(), finding('Not done')]])
      expect(filed(oru(...order, spm({ 21: '^Clotted' }))).timeline.join()).toContain(
        'Specimen rejected: Clotted',
      );
  });

  it('shows its condition beside a value, which still raises its alert', () => {
    const chart = filed(oru(obr(), CRITICAL, spm({ 24: 'HEM^Hemolyzed~^Lipaemic' })));
    expect([chart.alerts, chart.timeline]).toEqual([1, [expect.stringMatching(/7\.4.*Hemolyzed, Lipaemic/)]]);
  });
});

describe('a comment', () => {
  it('appears with its allergy, and does not undo a clinician’s refutation', () => {
    const { context } = filed(...messagesOf('allergy-note'));
    expect(emergencyViewLines(context, ENGLISH_DISPLAY_MESSAGES).join()).toContain(
      'Cardiac arrest after suxamethonium',
    );
    const allergy = 'AL1|1||^Latex||Rash';
    const chart = filed(adt(1, 'A01', pid(), allergy));
    const refuted = { verificationStatus: { text: 'refuted' } };
    Object.assign(chart.ofType('AllergyIntolerance')[0], refuted);
    chart.file([2, 3].map((time) => adt(time, 'A08', pid(), allergy, 'NTE|||Gloves')));
    expect(chart.ofType('AllergyIntolerance')).toMatchObject([{ ...refuted, note: [{ text: 'Gloves' }] }]);
  });

  it('is kept when it comes with only a new status', () => {
    const chart = filed(
      oru(obr(), obx({ 11: 'P' })),
      later(obr(), obx({ 5: '', 11: 'U' }), 'NTE|||Drip arm'),
    );
    expect(chart.timeline.join()).toMatch(/4\.1.*Drip arm/);
  });
});

describe('the time in OBX-14', () => {
  const hours = (chart: FiledChart) =>
    each(chart, 'effectiveDateTime').map((time) => new Date(String(time)).getUTCHours());
  const confirmed = (obx14: string) =>
    new FiledChart(parseLocalCodes(JSON.stringify({ version: 1, senders: [{ facility: 'EAST', obx14 }] })));
  const timed = (time: number, fields: Fields = {}): string => obx({ 14: hour(time), ...fields });

  it('does not let a slow result displace that of a later specimen', () => {
    const chart = filed(...messagesOf('slow-result'));
    expect([chart.latest, chart.alsoSent[0]]).toEqual([
      ['Potassium: 5.9 mmol/L'],
      ['Observed (OBX-14): 20261228120000+0000'],
    ]);
  });

  it('dates a series, a collection with an end, and the results of a sender that is confirmed to mean it', () => {
    expect(hours(filed(oru(obr(), timed(9), timed(10))))).toEqual([9, 10]);
    expect(hours(filed(oru(obr(), timed(8), timed(10, { 3: 'K2H' }))))).toEqual([8, 10]);
    expect(hours(filed(oru(obr(), timed(9)), later(obr(), timed(10, { 5: '5' }))))).toEqual([8, 10]);
    expect(hours(filed(oru(obr({ 8: hour(12) }), timed(9))))).toEqual([9]);
    expect(hours(confirmed('collected').file([oru(obr(), timed(9))]))).toEqual([9]);
  });

  it.each(['collected', 'reported'])(
    'makes no new version of a repeated result once it is confirmed as %s',
    (meaning) => {
      const [before, after] = [filed(oru(obr(), timed(9))), confirmed(meaning)];
      for (const [key, resource] of before.resources) after.resources.set(key, resource);
      expect(after.file([later(obr(), timed(9))]).ofType('Observation')).toEqual(
        before.ofType('Observation'),
      );
    },
  );
});

it('reads a number with a unit as a quantity, even if it is sent as a code', () => {
  expect(filed(oru(obr(), obx({ 2: 'CE', 5: '7.4' }))).alerts).toBe(1);
});

it('shows local codes as they were sent, and lets a guess only raise an alert', () => {
  const [gas, urine, score, cuff] = ['blood-gas', 'urine-creatinine', 'coded-number', 'cuff'].map((name) =>
    filed(...messagesOf(name)),
  );
  expect(gas.latest).toContainEqual(expect.stringMatching(/K\+.*7\.4/));
  expect(urine.latest).toContainEqual(expect.stringMatching(/^Creatinine: 82 /));
  expect(score.timeline.join()).not.toMatch(/\(L\)|low/);
  expect([gas.alerts, cuff.alerts]).toEqual([3, 2]);
});

it.each([
  ['K^Potassium', '7.4', 'mmol/L', 'SST', 'Potassium'],
  ['17^Sodium', '112', 'mmol/L', 'Gold top 5 mL', 'Sodium'],
  ['K^Potassium', '38', 'mmol/L', 'UR', undefined],
  ['Lac^M', '9.0', 'mmol/L', '', 'Lactate'],
  ['POT', '7.4', 'mmol/L', '', 'Potassium'],
  ['GLUC', '28', 'mg/dL', '', 'Glucose'],
  ['Lac^M', '9.0', 'mmol/L', 'CSF', undefined],
  ['LAC', '45', 's', '', undefined],
  ['PHE^Phenylalanine', '600', 'umol/L', '', undefined],
  ['HB^Haemoglobin', '0.03', 'g/L', 'Plasma', undefined],
  ['pH^M', '6.95', '', 'Arterial', 'Blood pH'],
  ['pH^M', '5.5', '', '', undefined],
  ['pO2^M', '35', 'mmHg', 'BLDA', 'Arterial pO2'],
  ['pO2^M', '35', 'mmHg', 'Venous blood', undefined],
  ['150344^MDC_TEMP^MDC', '41.3', '268192^MDC_DIM_DEGC^MDC', '', 'Temperature'],
  ['T^Temperature', '21', 'Cel', '', undefined],
  ['HR', '170', '/min', '', 'Heart rate'],
  ['HR^Fetal heart rate', '150', '/min', '', undefined],
])('flags an unmapped %s of %s %s in "%s" as: %s', (code, value, unit, specimen, test) => {
  const chart = filed(oru(obr({ 15: specimen }), obx({ 3: code, 5: value, 6: unit })));
  expect(chart.alerts).toBe(test ? 1 : 0);
  expect(chart.timeline.join()).toMatch(
    test ? new RegExp(`as if it were .*${test}`, 'i') : /^(?!.*critical)/,
  );
});

it.each([
  ['202612312400+0100', '2027-01-01T00:00:00+01:00'],
  ['2026030108153012+0100', '2026-03-01T08:15:30.12+01:00'],
  ['20260301081530.5+0100', '2026-03-01T08:15:30.5+01:00'],
])('dates a result of %s', (sent, stored) => {
  expect(each(filed(oru(obr({ 7: sent }), obx({ 14: sent }))), 'effectiveDateTime')).toEqual([stored]);
});

it.each(['2026030111530+0100', '20260301115+0100', '2026031'])(
  'takes no time from %s, which lacks a digit',
  (sent) => {
    expect(each(filed(oru(obr({ 7: sent }), obx({ 14: sent }))), 'effectiveDateTime')).toEqual([undefined]);
  },
);
