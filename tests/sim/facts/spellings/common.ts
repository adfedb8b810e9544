/** Spellings that several formats share. They change the wording, before any writer sees it. */
import { setUnit, variants, type Spelling, type Spellings, type Wording } from '../wording.ts';

const isNumber = ({ scale, value }: Wording): boolean => scale !== undefined && !value.includes('/');
const isIn = (wording: Wording, ...formats: Wording['format'][]): boolean => formats.includes(wording.format);
/** Whether another system wrote it, as opposed to a device or a form. */
const isSent = (wording: Wording): boolean => isIn(wording, 'fhir', 'hl7', 'table', 'cda');
const isSentNumber = (wording: Wording): boolean => isSent(wording) && isNumber(wording);
const hasBothBounds = (wording: Wording): unknown =>
  isSent(wording) && wording.range?.low && wording.range.high;
const namesHer = (wording: Wording): boolean => isSent(wording) && wording.route !== 'sdk';
const numbersOf = ({ value, range }: Wording): number[] =>
  [value, range?.low ?? 0, range?.high ?? 0].map(Number);

function changeDigits(wording: Wording, change: (decimal: string) => string): void {
  const { value, range } = wording;
  wording.value = change(value);
  if (range) wording.range = { low: range.low && change(range.low), high: range.high && change(range.high) };
}

const grouped = (mark: string, point: string): Spelling => ({
  when: (wording) =>
    isSentNumber(wording) &&
    numbersOf(wording).some((number) => number >= 1000) &&
    // In HL7, a value of 2.400 means 2.4, so only a range can be grouped in that way.
    (mark !== '.' || wording.format !== 'hl7' || Number(wording.value) < 1000),
  doubt: 'value',
  apply: (wording) =>
    (wording.print = (decimal) =>
      decimal.replace('.', point).replaceAll(/(?<=^\d+)(?=(\d{3})+(\D|$))/g, mark)),
});

const withoutAccents = (name: string): string => name.normalize('NFD').replaceAll(/\p{M}/gu, '');

const renamed = (change: (name: string) => string, doubt?: 'person'): Spelling => ({
  when: (wording) =>
    namesHer(wording) &&
    change(wording.person.given + wording.person.family) !== wording.person.given + wording.person.family,
  ...(doubt && { doubt }),
  apply: ({ person }) =>
    Object.assign(person, { given: change(person.given), family: change(person.family) }),
});

export const COMMON: Spellings = {
  // Units
  ...variants('unit', { second: 1, third: 2 }, (index) => ({
    when: (wording) =>
      wording.topic.units?.[index] && (wording.format !== 'form' || wording.topic.kind === 'result'),
    apply: (wording) => {
      setUnit(wording, wording.topic.units![index]!);
      // In a table of one row, nothing shows whether the point in 2.500 groups thousands.
      if (wording.format === 'table' && wording.scale!.decimals === 3) wording.doubts.add('value');
    },
  })),
  ...variants('unit-text', { 1: 0, 2: 1, 3: 2, 4: 3, 5: 4 }, (index) => ({
    when: (wording) => isSent(wording) && wording.scale?.printed[index],
    apply: (wording) => (wording.unit = { text: wording.scale!.printed[index]! }),
  })),
  'unit-text:none': { when: isSentNumber, doubt: 'unit', apply: (wording) => (wording.unit = undefined) },

  // Numbers. Laboratory systems print a fixed number of decimals.
  'digits:shortest': {
    when: isSentNumber,
    apply: (wording) => changeDigits(wording, (decimal) => String(Number(decimal))),
  },
  ...variants('digits', { two: 2, four: 4 }, (count) => ({
    when: (wording) => isSentNumber(wording) && wording.scale!.decimals < count,
    apply: (wording) => changeDigits(wording, (decimal) => Number(decimal).toFixed(count)),
  })),
  'digits:three': {
    when: isSentNumber,
    // In much of Europe, 150.000 is a hundred and fifty thousand.
    doubt: 'value',
    apply: (wording) => changeDigits(wording, (decimal) => Number(decimal).toFixed(3)),
  },
  'digits:three-in-range': {
    when: hasBothBounds,
    doubt: 'range',
    apply: (wording) => {
      const { value } = wording;
      changeDigits(wording, (decimal) => Number(decimal).toFixed(3));
      wording.value = value;
    },
  },
  'number:comma': {
    when: isSentNumber,
    apply: (wording) => (wording.print = (decimal) => decimal.replace('.', ',')),
  },
  'number:no-leading-zero': {
    when: (wording) => isSentNumber(wording) && numbersOf(wording).some((number) => number > 0 && number < 1),
    apply: (wording) => (wording.print = (decimal) => decimal.replace(/^0\./, '.')),
  },
  'number:thousands-comma': grouped(',', '.'),
  'number:thousands-point': grouped('.', ','),
  'number:thousands-space': grouped(' ', ','),

  // A value beyond the measuring range
  ...variants('bound', { strict: '', inclusive: '=' } as const, (equals) => ({
    kinds: ['result'],
    when: (wording) =>
      isNumber(wording) &&
      [wording.topic.values[0], wording.topic.values.at(-1)].some((end) => isEnd(wording, end)),
    apply: (wording) =>
      (wording.comparator = `${isEnd(wording, wording.topic.values[0]) ? '<' : '>'}${equals}`),
  })),

  // Ranges
  'range:none': {
    when: ({ range }) => range,
    doubt: 'range',
    apply: (wording) => (wording.range = undefined),
  },
  'range:from-zero': {
    when: ({ range }) => range?.high && !range.low,
    apply: (wording) => (wording.range = { ...wording.range, low: '0' }),
  },
  // A system that needs both bounds fills the unused one.
  ...variants('range', { 'to-999': '999', 'to-99999': '99999.9' }, (high) => ({
    when: (wording) =>
      isSent(wording) &&
      wording.range?.low &&
      Number(wording.value) < 999 &&
      (!wording.range.high || wording.meaning.isUrgent),
    doubt: 'range',
    apply: (wording) => (wording.range = { ...wording.range, high }),
  })),
  ...variants(
    'range-text',
    { hyphen: 'L-H', spaced: 'L - H', to: 'L to H', dash: 'L–H', brackets: '(L-H)', unit: 'L-H U' },
    (form) => ({
      when: (wording) => hasBothBounds(wording) && wording.unit,
      apply: (wording) => (wording.rangeText = rangeIn(form, wording)),
    }),
  ),
  ...variants(
    'range-text',
    { dots: 'L..H', labelled: 'Adults: L-H', bis: 'L bis H', 'by-sex': 'M: 0-L; F: L-H' },
    (form) => ({
      when: hasBothBounds,
      doubt: 'range',
      apply: (wording) => (wording.rangeText = rangeIn(form, wording)),
    }),
  ),
  ...variants(
    'range-text',
    {
      open: ['<H', '>L'],
      'open-spaced': ['< H', '> L'],
      'open-inclusive': ['<=H', '>=L'],
      'open-signs': ['≤ H', '≥ L'],
    },
    ([below, above]) => ({
      when: (wording) => isSent(wording) && wording.range && !hasBothBounds(wording),
      apply: (wording) => (wording.rangeText = rangeIn(wording.range!.high ? below! : above!, wording)),
    }),
  ),
  'range-text:see-note': {
    when: (wording) => isSent(wording) && wording.range,
    doubt: 'range',
    apply: (wording) => Object.assign(wording, { range: undefined, rangeText: 'See comment' }),
  },

  // Values in words
  ...variants('value', { text: 'V', 'text-with-unit': 'V U' }, (form) => ({
    when: (wording) => isSentNumber(wording) && wording.unit,
    apply: (wording) => {
      wording.valueText = valueIn(form, wording);
      if (form.includes('U')) wording.unit = undefined;
      if (wording.format === (form.includes('U') ? 'table' : 'fhir')) wording.doubts.add('unit');
    },
  })),
  ...variants('value', { starred: 'V*', remark: 'V U (repeated)', approximate: 'approx. V U' }, (form) => ({
    kinds: ['result'],
    // A star marks an abnormal value.
    when: (wording) => isSentNumber(wording) && (form !== 'V*' || wording.meaning.side !== 'normal'),
    doubt: 'value',
    apply: (wording) => (wording.valueText = valueIn(form, wording)),
  })),

  // Flags. The plain wording has none, so that the range alone must do.
  'flag:usual': {
    kinds: ['result', 'vital'],
    when: isSent,
    apply: (wording) =>
      (wording.flag = { normal: 'N', low: 'L', high: 'H', abnormal: 'A' }[wording.meaning.side]),
  },
  'flag:critical': {
    when: (wording) => isSent(wording) && wording.meaning.isUrgent,
    apply: (wording) => (wording.flag = wording.meaning.side === 'low' ? 'LL' : 'HH'),
  },
  // A laboratory may have stricter limits than ours, or limits for a test that has none here.
  ...variants(
    'flag',
    { 'critical-by-laboratory': ['LL', 'HH'], 'critical-letter': ['CL', 'CH'], 'panic-letter': ['LP', 'HP'] },
    ([low, high]) => ({
      kinds: ['result'],
      when: (wording) =>
        isSentNumber(wording) && wording.meaning.side !== 'normal' && !wording.meaning.isUrgent,
      apply: (wording) => {
        wording.flag = wording.meaning.side === 'low' ? low : high;
        wording.meaning = { ...wording.meaning, isUrgent: true };
      },
    }),
  ),
  // A bare C means "critical" in one laboratory and "corrected" in another.
  'flag:bare-c': {
    kinds: ['result'],
    when: (wording) => isSentNumber(wording) && wording.meaning.side !== 'normal',
    doubt: 'flag',
    apply: (wording) => {
      wording.flag = 'C';
    },
  },
  'flag:abnormal': {
    kinds: ['result', 'report'],
    // A FHIR report has no flag.
    when: ({ meaning, topic, format }) =>
      meaning.side !== 'normal' && !(topic.kind === 'report' && format === 'fhir'),
    apply: (wording) => (wording.flag = wording.meaning.isUrgent ? 'AA' : 'A'),
  },
  ...variants('flag', { signs: ['-', '+'], words: ['Low', 'High'], arrows: ['↓', '↑'] }, ([low, high]) => ({
    kinds: ['result'],
    when: (wording) => isSentNumber(wording) && wording.meaning.side !== 'normal',
    doubt: 'flag',
    apply: (wording) => (wording.flag = wording.meaning.side === 'low' ? low : high),
  })),

  // Names and codes
  ...variants('name', { 2: 1, 3: 2, 4: 3 }, (index) => ({
    when: (wording) => isSent(wording) && wording.topic.names[index],
    apply: (wording) => {
      wording.name = wording.topic.names[index]!;
      // A table has no codes, and nobody has to know LOINC's long names by heart.
      if (wording.format === 'table' && wording.name.includes(' in ')) wording.doubts.add('test');
    },
  })),
  ...variants('code', { local: 'local', none: 'none' } as const, (coding) => ({
    when: (wording) =>
      isIn(wording, 'fhir', 'hl7') && wording.topic.kind !== 'message' && !wording.value.includes('/'),
    doubt: 'test',
    apply: (wording) => (wording.coding = coding),
  })),
  'code:confirmed': {
    when: (wording) => isIn(wording, 'fhir', 'hl7') && isNumber(wording),
    apply: (wording) => (wording.coding = 'confirmed'),
  },
  'status:preliminary': {
    kinds: ['result', 'report'],
    when: (wording) => isIn(wording, 'fhir', 'hl7'),
    apply: (wording) => {
      wording.isPreliminary = wording.version <= 1;
      if (wording.isPreliminary) wording.qualifiers.push(/preliminary/i);
    },
  },
  ...variants(
    'comment',
    {
      phoned: 'Result phoned to the ward.',
      method: 'Please note the new method.',
      negation: 'No haemolysis. Not fasting.',
    },
    (comment) => ({
      kinds: ['result'],
      when: (wording) => isIn(wording, 'fhir', 'hl7', 'table'),
      apply: (wording) => {
        wording.comment = comment;
        wording.qualifiers.push(new RegExp(comment));
      },
    }),
  ),

  'severity:severe': {
    kinds: ['allergy'],
    when: ({ format }) => format !== 'cda',
    apply: (wording) => {
      wording.severity = 'severe';
      wording.qualifiers.push(/severe/i);
    },
  },

  // What is over before it arrives
  'state:ended': {
    kinds: ['allergy', 'medicine', 'condition'],
    when: ({ subject }) => subject === 'her',
    apply: (wording) => (wording.event = 'stop'),
  },
  'state:void': {
    kinds: ['result', 'vital', 'allergy', 'medicine', 'condition'],
    when: ({ subject, format }) => subject === 'her' && format === 'fhir',
    apply: (wording) => (wording.event = 'withdraw'),
  },

  // Times
  ...variants('time', { utc: 0, 'new-york': -300, india: 330, auckland: 780 }, (offset) => ({
    when: isSent,
    apply: (wording) => (wording.clock = offset),
  })),
  'time:local': {
    when: (wording) => isIn(wording, 'hl7', 'table'),
    apply: (wording) => (wording.clock = 'site'),
  },
  'time:day': {
    kinds: ['result', 'vital', 'report', 'allergy', 'medicine', 'condition'],
    when: (wording) => isSent(wording) || (wording.format === 'form' && wording.topic.kind === 'result'),
    apply: (wording) => (wording.clock = 'day'),
  },
  'issued:none': {
    kinds: ['result', 'report'],
    when: ({ issuedMs }) => issuedMs,
    apply: (wording) => (wording.issuedMs = undefined),
  },

  // The patient
  'person:capitals': renamed((name) => name.toUpperCase()),
  'person:ascii': renamed((name) => withoutAccents(name).toUpperCase()),
  // As in a passport's machine-readable zone (ICAO 9303)
  'person:passport': renamed(
    (name) => withoutAccents(name.replace('ö', 'oe')).replace("'", '').replace('-', ' ').toUpperCase(),
    'person',
  ),
  'person:decomposed': renamed((name) => name.normalize('NFD')),
  'person:curly-apostrophe': renamed((name) => name.replace("'", '’')),
  'person:first-given': {
    when: (wording) => namesHer(wording) && wording.person.given.includes(' '),
    apply: ({ person }) => (person.given = person.given.split(' ')[0]!),
  },
  'person:married': {
    when: (wording) => namesHer(wording) && wording.subject === 'her',
    doubt: 'person',
    apply: ({ person }) => (person.family = 'Whitfield'),
  },
  'number-of:another-system': {
    // With another family name too, a year of birth would leave nothing to know her by.
    when: (wording) =>
      namesHer(wording) &&
      wording.format !== 'table' &&
      wording.subject === 'her' &&
      (wording.person.birthDate.length > 4 || wording.person.family !== 'Whitfield'),
    doubt: 'person',
    apply: ({ person }) => (person.number = '880456'),
  },
  // A clerk picked the wrong patient's number.
  'number-of:hers': {
    when: (wording) =>
      wording.subject in { husband: 1, twin: 1, namesake: 1, stranger: 1 } &&
      !['fhir-create', 'fhir-update'].includes(wording.route),
    apply: ({ person }) => (person.number = '700123'),
  },

  ...variants(
    'author',
    { nurse: 'nurse', patient: 'patient', colleague: 'colleague' } as const,
    (author) => ({
      kinds: ['result', 'vital', 'allergy', 'medicine', 'condition'],
      when: ({ route, subject }) =>
        subject === 'her' &&
        (['form', 'sdk'].includes(route) || (author === 'patient' && /file|table/.test(route))),
      apply: (wording) => (wording.author = author),
    }),
  ),
};

/** Whether the value is this one of its topic, and everything beyond it means the same. */
function isEnd({ topic, value, scale, meaning }: Wording, end: string | undefined): boolean {
  const converted = (Number(end) * scale!.factor + (scale!.offset ?? 0)).toFixed(scale!.decimals);
  const side = end === topic.values[0] ? 0 : 1;
  const isBeyondAll =
    meaning.side === 'normal' ? topic.normal?.[side] === null : meaning.isUrgent || !topic.urgent?.[side];
  return Number(converted) === Number(value) && isBeyondAll;
}

const rangeIn = (form: string, { range, print, unit }: Wording): string =>
  form.replaceAll(/\b[LHU]\b/g, (letter) =>
    letter === 'U' ? (unit?.text ?? '') : print((letter === 'L' ? range?.low : range?.high) ?? ''),
  );

const valueIn = (form: string, { comparator, value, print, unit }: Wording): string =>
  form
    .replace(/V|U/g, (letter) => (letter === 'U' ? (unit?.text ?? '') : (comparator ?? '') + print(value)))
    .trim();
