/** Spellings of HL7 v2, after chapters 2, 3, 7 and 9 of the standard, NIST's test messages and laboratories' samples. */
import { localCode, printedValue, variants, type Spellings, type Wording } from '../wording.ts';
import { all, escape, first, hl7Time, type Hl7Draft, type Segment } from '../writers/hl7.ts';

const ORDERS = ['result', 'vital', 'report'] as const;
const isNumber = ({ scale, valueText, value }: Wording): unknown =>
  scale && valueText === undefined && !value.includes('/');

function insertBefore(draft: Hl7Draft, name: string, ...segments: Segment[]): void {
  draft.segments.splice(draft.segments.indexOf(first(draft, name)), 0, ...segments);
}

export const HL7: Spellings<Hl7Draft> = {
  // OBX-3: a CWE has room for two codes, in either order.
  'coding:local-first': {
    when: (wording) => isNumber(wording) && wording.coding === 'standard',
    apply: (draft, wording) =>
      (first(draft, 'OBX')[3] = `${localCode(wording)}^${escape(wording.name)}^L^${first(draft, 'OBX')[3]}`),
  },
  'coding:local-second': {
    when: (wording) => isNumber(wording) && wording.coding === 'standard',
    apply: (draft, wording) =>
      (first(draft, 'OBX')[3] += `^${localCode(wording)}^${escape(wording.name)}^99LAB`),
  },
  ...variants('coding', { 'system-spelled': 'LOINC', 'system-oid': '2.16.840.1.113883.6.1' }, (system) => ({
    when: (wording) => isNumber(wording) && wording.coding === 'standard',
    apply: (draft: Hl7Draft) => (first(draft, 'OBX')[3] = first(draft, 'OBX')[3]!.replace(/LN$/, system)),
  })),

  // OBX-2 and OBX-5
  'type:structured': {
    when: (wording) => isNumber(wording) && !wording.comparator,
    apply: (draft) => Object.assign(first(draft, 'OBX'), { 2: 'SN', 5: `^${first(draft, 'OBX')[5]}` }),
  },
  'type:structured-equals': {
    when: (wording) => isNumber(wording) && !wording.comparator,
    apply: (draft) => Object.assign(first(draft, 'OBX'), { 2: 'SN', 5: `=^${first(draft, 'OBX')[5]}` }),
  },
  ...variants('type', { string: 'ST', text: 'TX', numeric: 'NM' }, (type) => ({
    when: (wording) => isNumber(wording) && (type !== 'NM' || wording.comparator),
    apply: (draft: Hl7Draft, wording) =>
      Object.assign(first(draft, 'OBX'), { 2: type, 5: printedValue(wording) }),
  })),
  'type:padded': {
    when: (wording) => isNumber(wording) && !wording.comparator,
    apply: (draft) => (first(draft, 'OBX')[5] = `  ${first(draft, 'OBX')[5]}`),
  },
  'type:coded': {
    kinds: ['result'],
    when: ({ scale }) => !scale,
    apply: (draft, { value }) =>
      Object.assign(first(draft, 'OBX'), { 2: 'CWE', 5: `${value.slice(0, 3).toUpperCase()}^${value}^L` }),
  },
  'type:one-pressure': {
    when: ({ value, scale }) => scale && value.includes('/'),
    doubt: 'value',
    apply: (draft, { value }) => {
      draft.segments.pop();
      Object.assign(first(draft, 'OBX'), { 2: 'ST', 3: '85354-9^Blood pressure^LN', 5: value });
    },
  },

  // OBX-6 is a CWE too.
  ...variants(
    'units',
    {
      code: 'U',
      'text-only': '^T',
      'no-text': 'U^^UCUM',
      iso: 'T^^ISO+',
      'local-first': 'U17^T^L^U^^UCUM',
      'local-second': 'U^^UCUM^U17^T^L',
    },
    (form) => ({
      when: ({ unit }) => unit?.ucum,
      apply: (draft: Hl7Draft, { unit }) => {
        for (const result of all(draft, 'OBX'))
          result[6] = form.replaceAll(/\b[UT]\b/g, (letter) =>
            escape(letter === 'U' ? unit!.ucum! : unit!.text),
          );
      },
    }),
  ),
  'units:unescaped': {
    when: ({ unit }) => !unit?.ucum && unit?.text.includes('^'),
    doubt: 'unit',
    apply: (draft, { unit }) => (first(draft, 'OBX')[6] = unit!.text),
  },
  'interpretation:coded': {
    when: ({ flag }) => /^[A-Z]+$/.test(flag ?? ''),
    apply: (draft, { flag }) => (first(draft, 'OBX')[8] = `${flag}^^HL70078`),
  },

  // Reports
  'text:lines': {
    kinds: ['report', 'note'],
    apply: (draft) => {
      const [result] = all(draft, 'OBX');
      if (!result) return;
      insertBefore(
        draft,
        'OBX',
        { ...result, 5: 'Clinical details: see request.' },
        { ...result, 1: '2', 5: '' },
      );
      result[1] = '3';
    },
  },
  'text:formatted': {
    kinds: ['report', 'note'],
    apply: (draft, { value }) =>
      Object.assign(all(draft, 'OBX')[0] ?? {}, { 2: 'FT', 5: `Summary:\\.br\\${value}\\.br\\` }),
  },
  'text:repeats': {
    kinds: ['report', 'note'],
    apply: (draft, { value }) => Object.assign(all(draft, 'OBX')[0] ?? {}, { 5: `Summary:~${value}` }),
  },
  'text:impression': {
    kinds: ['report'],
    apply: (draft, { code }) => (first(draft, 'OBX')[3] = `${code}&IMP^Impression`),
  },
  'section:none': { kinds: ['report'], apply: (draft) => delete first(draft, 'OBR')[24] },
  ...variants('section', { laboratory: 'LAB', chemistry: 'CH', outside: 'OSL' }, (section) => ({
    kinds: ['result'],
    apply: (draft: Hl7Draft) => (first(draft, 'OBR')[24] = section),
  })),

  // Specimens
  ...variants('specimen', { spm: 'SPM', obr: 'OBR' }, (place) => ({
    kinds: ['result'],
    apply: (draft: Hl7Draft, { topic, name }) => {
      const { hl7 = 'SER', name: type = 'Serum' } = topic.specimen ?? {};
      if (topic.specimen)
        first(draft, 'OBX')[3] = first(draft, 'OBX')[3]!.replace(escape(name), topic.names[0].split(',')[0]!);
      if (place === 'SPM') draft.segments.push({ name: 'SPM', 1: '1', 4: `${hl7}^${type}^HL70487` });
      else first(draft, 'OBR')[15] = `${hl7}&${type}&HL70070`;
    },
  })),

  // Statuses
  'withdrawal:deleted': {
    kinds: ORDERS,
    apply: (draft) => all(draft, 'OBX').map((one) => (one[11] = one[11]!.replace('W', 'D'))),
  },
  'withdrawal:order-cancelled': {
    kinds: ORDERS,
    apply: (draft, { event }) => {
      if (event !== 'withdraw') return;
      first(draft, 'OBR')[25] = 'X';
      draft.segments = draft.segments.filter(({ name }) => name !== 'OBX' && name !== 'NTE');
    },
  },
  'status:always-final': {
    kinds: ORDERS,
    apply: (draft, { event }) =>
      event === 'correct' && [
        (first(draft, 'OBR')[25] = 'F'),
        ...all(draft, 'OBX').map((one) => (one[11] = 'F')),
      ],
  },

  // Times
  'observed:only-in-order': {
    kinds: ORDERS,
    apply: (draft) => all(draft, 'OBX').map((one) => delete one[14]),
  },
  'observed:at-analysis': {
    kinds: ['result'],
    when: ({ clock }) => clock !== 'day',
    apply: (draft, { timeMs, clock }) =>
      all(draft, 'OBX').map((one) => (one[14] = hl7Time(timeMs + 1_200_000, clock))),
  },
  ...variants('precision', { minutes: '$1', fraction: '$1$2.0000' }, (form) => ({
    kinds: ORDERS,
    apply: (draft: Hl7Draft) => {
      for (const [name, field] of [
        ['MSH', 7],
        ['OBR', 7],
        ['OBR', 22],
        ['OBX', 14],
      ] as const)
        for (const segment of all(draft, name))
          segment[field] = segment[field]?.replace(/^(\d{12})(\d\d)/, form);
    },
  })),

  // Allergies
  'segment:al1': {
    kinds: ['allergy'],
    apply: (draft, { event }) => {
      if (event !== 'new') return;
      const { 2: type, 3: allergen, 5: reaction } = draft.segments.pop()!;
      first(draft, 'MSH')[9] = 'ADT^A31';
      draft.segments.push(
        { name: 'PV1', 1: '1', 2: 'N' },
        { name: 'AL1', 1: '1', 2: type, 3: allergen, 4: 'SV', 5: reaction },
      );
    },
  },

  // The envelope
  'order:with-orc': {
    kinds: ORDERS,
    apply: (draft) =>
      insertBefore(
        draft,
        'OBR',
        { name: 'PV1', 1: '1', 2: 'O' },
        { name: 'ORC', 1: 'RE', 3: first(draft, 'OBR')[3], 5: 'CM' },
      ),
  },
  'order:placer-only': {
    kinds: ORDERS,
    apply: (draft) => Object.assign(first(draft, 'OBR'), { 2: first(draft, 'OBR')[3], 3: '' }),
  },
  'panel:sibling': {
    kinds: ['result'],
    when: ({ topic }) => !topic.specimen,
    apply: (draft) => {
      const [result] = all(draft, 'OBX');
      if (!result) return;
      insertBefore(draft, 'OBX', {
        name: 'OBX',
        1: '1',
        2: 'NM',
        3: '2075-0^Chloride^LN',
        5: '101',
        6: 'mmol/L',
        7: '98-107',
        8: 'N',
        11: 'F',
        14: result[14],
      });
      result[1] = '2';
    },
  },
  'extra:z-segment': { apply: ({ segments }) => segments.push({ name: 'ZPS', 1: '1', 2: 'EAST' }) },
  ...variants('version', { '2.3': '2.3', '2.4': '2.4', '2.7': '2.7' }, (version) => ({
    kinds: ORDERS,
    apply: (draft: Hl7Draft) => (first(draft, 'MSH')[12] = version),
  })),
  'identifiers:several': {
    apply: (draft) => (first(draft, 'PID')[3] = `V5512^^^EAST^VN~${first(draft, 'PID')[3]}`),
  },
  ...variants('charset', { latin1: '8859/1', unnamed: '' }, (name) => ({
    when: (wording) => !/[^ -ÿ]/.test(JSON.stringify(wording)),
    apply: (draft: Hl7Draft) => {
      first(draft, 'MSH')[18] = name;
      draft.encoding = 'latin1';
    },
  })),
  ...variants('lines', { lf: '\n', crlf: '\r\n' }, (separator) => ({
    apply: (draft: Hl7Draft) => (draft.separator = separator),
  })),
};
