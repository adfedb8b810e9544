/** Spellings of HL7 v2, after chapters 2, 3, 7 and 9 of the standard, NIST's test messages and laboratories' samples. */
import {
  DAY_MS,
  localCode,
  printedValue,
  variants,
  type Spelling,
  type Spellings,
  type Wording,
} from '../wording.ts';
import { all, escape, first, hl7Time, type Hl7Draft, type Segment } from '../writers/hl7.ts';

const ORDERS = ['result', 'vital', 'report'] as const;
const isNumber = ({ scale, valueText, value }: Wording): unknown =>
  scale && valueText === undefined && !value.includes('/');

function insertBefore(draft: Hl7Draft, name: string, ...segments: Segment[]): void {
  draft.segments.splice(draft.segments.indexOf(first(draft, name)), 0, ...segments);
}

/** Sends a new allergy as AL1 in a message of this type. Its later versions need IAM. */
const asAl1 = (type: string, more: (al1: Segment) => Segment[] = (al1) => [al1]): Spelling<Hl7Draft> => ({
  kinds: ['allergy'],
  apply: (draft, { event }) => {
    if (event !== 'new') return;
    const { 2: category, 3: allergen, 4: severity, 5: reaction } = draft.segments.pop()!;
    first(draft, 'MSH')[9] = type;
    draft.segments.push(
      { name: 'PV1', 1: '1', 2: 'N' },
      ...more({ name: 'AL1', 1: '1', 2: category, 3: allergen, 4: severity, 5: reaction }),
    );
  },
});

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
    // The standard puts a system's OID in another component.
    ...(system !== 'LOINC' && { doubt: 'test' as const }),
    apply: (draft: Hl7Draft) => (first(draft, 'OBX')[3] = first(draft, 'OBX')[3]!.replace(/LN$/, system)),
  })),
  // The standard's own example has the rest of the name where the system belongs.
  'coding:name-in-parts': {
    when: (wording) => isNumber(wording) && wording.coding === 'standard',
    doubt: 'test',
    apply: (draft) => (first(draft, 'OBX')[3] = first(draft, 'OBX')[3]!.replace(/LN$/, 'PT:SER/PLAS:QN')),
  },
  'coding:original-text': {
    when: (wording) => isNumber(wording) && wording.coding === 'standard',
    apply: (draft, { code, name }) => (first(draft, 'OBX')[3] = `${code}^^LN^^^^2.40^^${escape(name)}`),
  },
  // A blood gas analyser adds M for "measured" to each name.
  'coding:analyser': {
    kinds: ['result'],
    when: (wording) => isNumber(wording) && wording.coding === 'none',
    doubt: 'test',
    apply: (draft, { name }) => (first(draft, 'OBX')[3] = `^${escape(name)}^M`),
  },

  // OBX-2 and OBX-5
  'type:structured': {
    when: (wording) => isNumber(wording) && !wording.comparator,
    apply: (draft) => Object.assign(first(draft, 'OBX'), { 2: 'SN', 5: `^${first(draft, 'OBX')[5]}` }),
  },
  'type:structured-equals': {
    when: (wording) => isNumber(wording) && !wording.comparator,
    apply: (draft) => Object.assign(first(draft, 'OBX'), { 2: 'SN', 5: `=^${first(draft, 'OBX')[5]}` }),
  },
  ...variants('type', { string: 'ST', text: 'TX', formatted: 'FT', numeric: 'NM' }, (type) => ({
    when: (wording) => isNumber(wording) && (type !== 'NM' || wording.comparator),
    apply: (draft: Hl7Draft, wording) =>
      Object.assign(first(draft, 'OBX'), { 2: type, 5: printedValue(wording) }),
  })),
  'type:structured-in-one': {
    when: isNumber,
    apply: (draft, wording) => Object.assign(first(draft, 'OBX'), { 2: 'SN', 5: printedValue(wording) }),
  },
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
      local: 'T^^L',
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
  // ISO 2955, which HL7 calls ISO+, divides by a negative exponent.
  'units:exponent': {
    when: ({ unit }) => /^[a-z]+\/d?L$/.test(unit?.ucum ?? ''),
    doubt: 'unit',
    apply: (draft, { unit }) => (first(draft, 'OBX')[6] = `${unit!.ucum!.toLowerCase().replace('/', '.')}-1`),
  },
  'limits:underscore': {
    when: ({ range, rangeText }) => range?.low && range.high && rangeText === undefined,
    doubt: 'range',
    apply: (draft) => (first(draft, 'OBX')[7] = first(draft, 'OBX')[7]!.replace('-', '_')),
  },
  'limits:reversed': {
    when: ({ range, rangeText }) => range?.low && range.high && rangeText === undefined,
    doubt: 'range',
    apply: (draft, { range, print }) =>
      (first(draft, 'OBX')[7] = `${print(range!.high!)}-${print(range!.low!)}`),
  },
  'limits:bracketed': {
    when: ({ range, rangeText }) => range && rangeText === undefined,
    apply: (draft) => (first(draft, 'OBX')[7] = `(${first(draft, 'OBX')[7]})`),
  },
  // OBX-10 says what the range is based on, with letters that are flags in OBX-8.
  ...variants('basis', { population: 'N', age: 'A' }, (basis) => ({
    kinds: ['result'],
    apply: (draft: Hl7Draft) => (first(draft, 'OBX')[10] = basis),
  })),
  'interpretation:letter-for-critical': {
    when: ({ flag }) => flag === 'HH' || flag === 'LL',
    apply: (draft, { flag }) => (first(draft, 'OBX')[8] = `C${flag![0]}`),
  },
  'interpretation:with-trend': {
    when: ({ flag }) => flag === 'H' || flag === 'HH',
    apply: (draft, { flag }) => (first(draft, 'OBX')[8] = `U~${flag}`),
  },
  ...variants('interpretation', { stars: ['*', '**'], digits: ['1', '2'] }, ([low, high]) => ({
    kinds: ['result'],
    when: ({ flag }) => flag === 'L' || flag === 'H',
    doubt: 'flag',
    apply: (draft: Hl7Draft, { flag }) => (first(draft, 'OBX')[8] = flag === 'L' ? low : high),
  })),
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
  ...variants('text', { formatted: '\\.br\\', 'formatted-capitals': '\\.BR\\' }, (end) => ({
    kinds: ['report', 'note'],
    apply: (draft: Hl7Draft, { value }) =>
      Object.assign(all(draft, 'OBX')[0] ?? {}, { 2: 'FT', 5: `Summary:${end}${value}${end}` }),
  })),
  'text:repeats': {
    kinds: ['report', 'note'],
    apply: (draft, { value }) => Object.assign(all(draft, 'OBX')[0] ?? {}, { 5: `Summary:~${value}` }),
  },
  'text:unnamed': {
    kinds: ['note'],
    apply: (draft) => all(draft, 'OBX').map((one) => delete one[3]),
  },
  'text:hexadecimal-breaks': {
    kinds: ['report', 'note'],
    apply: (draft, { value }) =>
      Object.assign(all(draft, 'OBX')[0] ?? {}, { 5: `Summary:\\X0D\\\\X0A\\${value}` }),
  },
  'text:impression': {
    kinds: ['report'],
    apply: (draft, { code }) => (first(draft, 'OBX')[3] = `${code}&IMP^Impression`),
  },
  'text:string-lines': {
    kinds: ['report'],
    apply: (draft) => {
      const [result] = all(draft, 'OBX');
      if (!result) return;
      Object.assign(result, { 2: 'ST', 4: '1' });
      insertBefore(draft, 'OBX', { ...result, 5: 'Findings:' }, { ...result, 1: '2', 5: '' });
      result[1] = '3';
    },
  },
  'section:none': { kinds: ['report'], apply: (draft) => delete first(draft, 'OBR')[24] },
  ...variants('section', { laboratory: 'LAB', chemistry: 'CH', outside: 'OSL', local: 'H1' }, (section) => ({
    kinds: ['result'],
    apply: (draft: Hl7Draft) => (first(draft, 'OBR')[24] = section),
  })),

  // Cerner repeats a range's bounds as components.
  'range-text:components': {
    kinds: ['result'],
    when: ({ range, rangeText }) => range && rangeText === undefined,
    apply: (draft, { range, print }) => {
      const obx = first(draft, 'OBX');
      const { low, high } = range!;
      const bounds = low && high ? [print(low), print(high)] : [obx[7]!.replaceAll(/[()]/g, '')];
      obx[7] = [obx[7], ...bounds].join('^');
    },
  },

  // Specimens
  ...variants('specimen', { spm: 'SPM', obr: 'OBR', 'obr-coded': 'CE', 'obr-text': 'TX' }, (place) => ({
    kinds: ['result'],
    apply: (draft: Hl7Draft, wording) => {
      const { topic, name } = wording;
      const { hl7 = 'SER', name: type = 'Serum' } = topic.specimen ?? {};
      if (topic.specimen) {
        wording.name = topic.names[0].split(',')[0]!;
        first(draft, 'OBX')[3] = first(draft, 'OBX')[3]!.replace(escape(name), wording.name);
      }
      if (place === 'SPM') draft.segments.push({ name: 'SPM', 1: '1', 4: `${hl7}^${type}^HL70487` });
      else if (place === 'TX') first(draft, 'OBR')[15] = `^^${type}`;
      else first(draft, 'OBR')[15] = place === 'OBR' ? `${hl7}&${type}&HL70070` : `14^${type}^LAB`;
    },
  })),
  'specimen:with-role': {
    kinds: ['result'],
    when: ({ topic }) => !topic.specimen,
    apply: (draft) => (first(draft, 'OBR')[15] = 'BLD^^^^^^P'),
  },
  'specimen:local-blood': {
    kinds: ['result'],
    when: ({ topic }) => !topic.specimen,
    apply: (draft) => (first(draft, 'OBR')[15] = 'B^Blood'),
  },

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
  'status:none': {
    kinds: ['result', 'vital', 'report', 'note'],
    apply: (draft) => all(draft, 'OBX').map((one) => one[11] === 'F' && delete one[11]),
  },

  // Times
  'observed:only-in-order': {
    kinds: ORDERS,
    apply: (draft) => all(draft, 'OBX').map((one) => delete one[14]),
  },
  'observed:only-in-specimen': {
    kinds: ['result'],
    apply: (draft) => {
      const time = first(draft, 'OBR')[7];
      delete first(draft, 'OBR')[7];
      for (const result of all(draft, 'OBX')) delete result[14];
      if (all(draft, 'SPM').length === 0) draft.segments.push({ name: 'SPM', 1: '1' });
      first(draft, 'SPM')[17] = time;
    },
  },
  'observed:at-analysis': {
    kinds: ['result'],
    when: ({ clock }) => clock !== 'day',
    // The manual dates a text by OBX-14.
    apply: (draft, { timeMs, clock }) =>
      all(draft, 'OBX').map((one) => /NM|SN/.test(one[2]!) && (one[14] = hl7Time(timeMs + 1_200_000, clock))),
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
  'segment:al1': asAl1('ADT^A31'),
  'segment:al1-with-diagnosis': asAl1('ADT^A08', (al1) => [
    { ...al1, 2: 'DRUG^^HL70127', 4: `${al1[4] ? 'SEVERE' : 'MODERATE'}^^HL70128`, 6: '20100928' },
    { name: 'DG1', 1: '1', 2: 'I10', 3: 'R05^Cough^I10', 6: 'W' },
  ]),
  'segment:al1-in-prescription': {
    ...asAl1('RDE^O11^RDE_O11', (al1) => [
      al1,
      { name: 'ORC', 1: 'NW', 2: 'P7^WARD' },
      { name: 'RXE', 2: '161^Paracetamol^RXNORM', 3: '500', 5: 'mg' },
    ]),
    doubt: 'layout',
  },
  'allergen:in-code': {
    kinds: ['allergy'],
    apply: ({ segments }, { name }) => (segments.find((one) => /AL1|IAM/.test(one.name))![3] = name),
  },
  'allergen:in-text': {
    kinds: ['allergy'],
    when: ({ severity }) => !severity,
    apply: ({ segments }, { name }) =>
      Object.assign(
        segments.find((one) => /AL1|IAM/.test(one.name))!,
        { 3: `^${name.toUpperCase()}`, 4: 'High' },
      ),
  },
  'action:coded': {
    kinds: ['allergy'],
    apply: (draft) => {
      for (const iam of all(draft, 'IAM'))
        Object.assign(iam, {
          6: `${iam[6]}^^HL70323`,
          7: `${iam[7]}^EAST^1.2.3^ISO`,
          17: `${iam[17]}^^HL70438`,
        });
    },
  },

  // Documents
  'document-number:third-component': {
    kinds: ['note'],
    apply: (draft) => (first(draft, 'TXA')[12] = `^^${first(draft, 'TXA')[12]}`),
  },
  'document-type:table': {
    kinds: ['note'],
    when: ({ topic }) => topic.id === 'progress',
    apply: (draft) => (first(draft, 'TXA')[2] = 'PR'),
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
  'order:point-of-care': { kinds: ['result'], apply: (draft) => (first(draft, 'MSH')[9] = 'ORU^R30') },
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
  ...variants('panel', { pending: 'I', 'not-performed': 'X' }, (status) => ({
    kinds: ['result'],
    when: ({ topic }) => !topic.specimen,
    apply: (draft: Hl7Draft, { event }) =>
      event !== 'withdraw' &&
      insertBefore(draft, 'OBX', { name: 'OBX', 1: '1', 2: 'NM', 3: '2075-0^Chloride^LN', 11: status }),
  })),
  'order:specimen-first': {
    kinds: ['result'],
    apply: (draft) => {
      const [specimen = { name: 'SPM', 1: '1' }] = all(draft, 'SPM');
      draft.segments = draft.segments.filter((one) => one !== specimen);
      draft.segments.splice(
        draft.segments.findIndex(({ name }) => name === 'OBR'),
        0,
        specimen,
      );
      first(draft, 'MSH')[9] = 'OUL^R22^OUL_R22';
    },
  },
  'extra:padded-numbers': {
    apply: (draft) => all(draft, 'OBX').map((one) => (one[1] = one[1]!.padStart(4, '0'))),
  },
  'extra:test-in-sub-id': {
    kinds: ['result'],
    apply: (draft) => all(draft, 'OBX').map((one) => (one[4] = 'P1')),
  },
  'extra:z-segment': { apply: ({ segments }) => segments.push({ name: 'ZPS', 1: '1', 2: 'EAST' }) },
  ...variants(
    'version',
    { '2.2': '2.2', '2.3': '2.3', '2.4': '2.4', australian: '2.4^AUS&Australia&ISO3166_1', '2.7': '2.7' },
    (version) => ({
      kinds: ORDERS,
      apply: (draft: Hl7Draft) => (first(draft, 'MSH')[12] = version),
    }),
  ),
  // Nothing of an earlier order may rub off on the next one.
  'order:second': {
    kinds: ['result', 'report'],
    apply: (draft, { serial, timeMs }) =>
      insertBefore(
        draft,
        'OBR',
        {
          name: 'OBR',
          1: '1',
          3: `U${serial}^LAB`,
          4: 'U1^Urine chemistry^L',
          7: hl7Time(timeMs - 3 * DAY_MS, 0),
          15: 'UR',
          25: 'F',
        },
        {
          name: 'OBX',
          1: '1',
          2: 'NM',
          3: '2078-4^Chloride^LN',
          5: '133',
          6: 'mmol/L',
          7: '110-250',
          8: 'N',
          11: 'F',
        },
      ),
  },
  // A laboratory that sends only what is new
  ...variants('part', { 'other-test-first': true, 'other-test-last': false }, (isFirst) => ({
    kinds: ['result'] as const,
    apply: (draft: Hl7Draft) => {
      const urea = {
        name: 'OBX',
        1: '1',
        2: 'NM',
        3: '22664-7^Urea^LN',
        5: '5.15',
        6: 'mmol/L',
        7: '2.5-7.8',
        11: 'F',
      };
      draft.further = { segments: [urea], isFirst };
    },
  })),
  ...variants('part', { 'other-specimen-first': true, 'other-specimen-last': false }, (isFirst) => ({
    kinds: ['report'] as const,
    apply: (draft: Hl7Draft) => {
      const own = all(draft, 'OBX').filter(({ 3: code }) => code === all(draft, 'OBX').at(-1)![3]);
      for (const segment of own) segment[4] = isFirst ? 'B' : 'A';
      const other = {
        ...own[0]!,
        2: 'TX',
        4: isFirst ? 'A' : 'B',
        5: 'The other side is unremarkable',
        8: undefined,
      };
      draft.further = { segments: [other], isFirst };
    },
  })),
  'part:signature': {
    kinds: ['report'],
    apply: (draft) => {
      const signature = {
        name: 'OBX',
        1: '1',
        2: 'TX',
        3: 'SIG^Signature^L',
        5: 'Signed by Dr Okafor',
        11: 'F',
      };
      draft.further = { segments: [signature], isFirst: false };
    },
  },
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
