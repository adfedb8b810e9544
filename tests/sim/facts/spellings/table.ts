/** Spellings of tables, after RFC 4180, spreadsheets' regional settings, and the exports of portals and apps. */
import { isoTime, variants, type Spellings } from '../wording.ts';
import type { TableDraft } from '../writers/table.ts';

function rename({ columns }: TableDraft, headings: Record<string, string>): void {
  for (const [role, heading] of Object.entries(headings)) if (columns[role]) columns[role][0] = heading;
}

function dropPerson({ columns }: TableDraft): void {
  for (const role of ['family', 'given', 'born']) delete columns[role];
}

export const TABLE: Spellings<TableDraft> = {
  'specimen:column': {
    kinds: ['result'],
    apply: ({ columns }, { topic }) => {
      if (topic.specimen) columns['test']![1] = topic.names[0].split(',')[0]!;
      columns['specimen'] = ['Specimen', topic.specimen?.name ?? 'Blood'];
    },
  },
  ...variants(
    'headings',
    {
      portal: {
        time: 'Collection Date',
        test: 'Component',
        value: 'Value',
        unit: 'Units',
        range: 'Standard Range',
      },
      export: {
        time: 'collected_at',
        test: 'test_name',
        value: 'result_value',
        unit: 'unit',
        range: 'reference_range',
        flag: 'abnormal_flag',
      },
      spreadsheet: { time: 'Collected', test: 'Test Name', unit: 'Units', flag: 'Abnormal Flag' },
      interface: { test: 'analyte', value: 'value', comment: 'note' },
      german: {
        time: 'Datum',
        test: 'Parameter',
        value: 'Ergebnis',
        unit: 'Einheit',
        range: 'Referenzbereich',
      },
    },
    (headings) => ({ kinds: ['result'], apply: (draft: TableDraft) => rename(draft, headings) }),
  ),
  'headings:plural-range': {
    kinds: ['result'],
    doubt: 'range',
    apply: (draft) => rename(draft, { range: 'Ranges' }),
  },
  'headings:field-name': {
    doubt: 'layout',
    apply: (draft) => rename(draft, { time: 'Observation Date/Time' }),
  },
  ...variants(
    'layout',
    {
      'two-bounds': ['Low', 'High'],
      'ref-bounds': ['ref_low', 'ref_high'],
      'range-bounds': ['Range Low', 'Range High'],
      'joined-bounds': ['ReferenceLow', 'ReferenceHigh'],
      'min-max': ['reference_min', 'reference_max'],
    } as const,
    ([low, high]) => ({
      when: ({ range, rangeText }) => range && rangeText === undefined,
      apply: ({ columns }: TableDraft, { range, print }) => {
        columns['range'] = [low, print(range!.low ?? '')];
        columns['high'] = [high, print(range!.high ?? '')];
      },
    }),
  ),
  'layout:column-for-each-test': {
    kinds: ['result'],
    when: ({ unit, flag }) => unit && !flag,
    doubt: 'range',
    apply: ({ columns }, wording) => {
      columns['value']![0] = `${wording.name} (${wording.unit!.text})`;
      for (const role of ['test', 'unit', 'range']) delete columns[role];
      wording.range = undefined;
    },
  },
  'layout:row-for-each-sign': {
    kinds: ['vital'],
    apply: ({ columns }, { name, unit }) => {
      const cell = columns['value']![1];
      delete columns['value'];
      Object.assign(columns, {
        test: ['Type', name],
        value: ['Value', cell],
        unit: ['Unit', unit?.text ?? ''],
      });
    },
  },
  'layout:two-pressures': {
    when: ({ value }) => value.includes('/'),
    apply: ({ columns }, { value }) => {
      columns['value'] = ['Systolic', value.split('/')[0]!];
      columns['second'] = ['Diastolic', value.split('/')[1]!];
    },
  },
  'extra:device': {
    kinds: ['vital'],
    apply: ({ columns }) =>
      Object.assign(columns, {
        index: ['Index', '12'],
        device: ['Device', 'Meter 3'],
        serial: ['Serial Number', '7F35-42'],
      }),
  },
  'extra:workflow': {
    kinds: ['result'],
    apply: ({ columns }) =>
      Object.assign(columns, { sample: ['sample_id', 'S001'], control: ['qc_status', 'PASS'] }),
  },
  'extra:codes': {
    kinds: ['result'],
    apply: ({ columns }, { code }) =>
      Object.assign(columns, {
        code: ['Code', code],
        system: ['Code System', 'LOINC'],
        staff: ['Lab Tech', 'Zed'],
      }),
  },

  ...variants(
    'date',
    { british: ['dmy', '$3/$2/$1'], german: ['dmy', '$3.$2.$1'], american: ['mdy', '$2/$3/$1'] } as const,
    ([order, form]) => ({
      when: ({ clock }) => typeof clock !== 'number' || clock === 60,
      apply: (draft: TableDraft, { timeMs, clock }) => {
        draft.columns['time']![1] = isoTime(timeMs, clock === 'day' ? clock : 'site')
          .replace(/(\d+)-(\d+)-(\d+)/, form)
          .replace('T', ' ');
        draft.dateOrder = order;
      },
    }),
  ),
  'date:two-columns': {
    when: ({ clock }) => clock !== 'day',
    apply: ({ columns }, { timeMs }) => {
      const [day, time] = isoTime(timeMs, 'site').split('T');
      columns['time']![1] = day!;
      columns['clock'] = ['Time', time!.slice(0, 5)];
    },
  },
  'date:clock-digits': {
    when: ({ clock }) => clock !== 'day',
    apply: ({ columns }, { timeMs }) => {
      const [day, time] = isoTime(timeMs, 'site').split('T');
      columns['time']![1] = day!;
      columns['clock'] = ['time', time!.slice(0, 5).replace(':', '').replace(/^0/, '')];
    },
  },
  'date:unix': {
    when: ({ clock }) => clock !== 'day',
    apply: ({ columns }, { timeMs }) => (columns['time'] = ['Timestamp', String(timeMs / 1000)]),
  },

  'date:unix-milliseconds': {
    when: ({ clock }) => clock !== 'day',
    apply: ({ columns }, { timeMs }) => (columns['time'] = ['timestampUnixMs', String(timeMs)]),
  },
  'date:twelve-hours': {
    when: ({ clock }) => clock !== 'day',
    apply: (draft, { timeMs }) => {
      const [year, month, day, hour, minute] = isoTime(timeMs, 'site').split(/\D/);
      const clock = `${String(Number(hour) % 12 || 12).padStart(2, '0')}:${minute} ${Number(hour) < 12 ? 'AM' : 'PM'}`;
      draft.columns['time'] = ['Device Timestamp', `${month}-${day}-${year} ${clock}`];
      draft.dateOrder = 'mdy';
    },
  },

  'about:names-only': {
    when: ({ subject }) => subject !== 'namesake',
    apply: (draft, { person }) => {
      dropPerson(draft);
      draft.columns = {
        family: ['Surname', person.family],
        given: ['Forename', person.given],
        ...draft.columns,
      };
    },
  },
  'about:one-name': {
    apply: (draft, { person }) => {
      dropPerson(draft);
      draft.columns = {
        name: ['Patient', `${person.family}, ${person.given}`],
        born: ['DOB', person.birthDate],
        ...draft.columns,
      };
    },
  },
  'about:title': {
    apply: (draft, { person }) => {
      dropPerson(draft);
      draft.titles = [`Patient: ${person.given} ${person.family}`, `Date of birth: ${person.birthDate}`, ''];
    },
  },
  ...variants('about', { nested: 'patient', 'nested-user': 'user' }, (key) => ({
    apply: (draft: TableDraft, { person }) => {
      dropPerson(draft);
      Object.assign(draft.columns, {
        name: [`${key}.name`, `${person.given} ${person.family}`],
        born: [`${key}.birthDate`, person.birthDate],
      });
      draft.file = 'json';
    },
  })),
  // This follows the slot `about`, which may replace the titles or choose JSON, which has none.
  'specimen:title': {
    kinds: ['result'],
    apply: (draft, { topic }) => {
      const { test } = draft.columns;
      if (draft.file === 'json' || !test) return;
      if (topic.specimen) test[1] = topic.names[0].split(',')[0]!;
      const culture = ['Specimen: Urine', 'No growth', '', 'Blood tests'];
      draft.titles.push(...(topic.specimen ? [topic.specimen.name] : culture), 'Accession: A1234');
      draft.lines = topic.specimen ? { [topic.specimen.name]: 'specimen' } : { 'Specimen: Urine': 'ignore' };
    },
  },

  ...variants('file', { xlsx: 'xlsx', json: 'json' } as const, (file) => ({
    apply: (draft: TableDraft) => draft.file === 'csv' && draft.titles.length === 0 && (draft.file = file),
  })),
  ...variants('separator', { semicolon: ';', tab: '\t' }, (separator) => ({
    apply: (draft: TableDraft) => (draft.separator = separator),
  })),
  ...variants('encoding', { bom: 'utf8-bom', utf16: 'utf16le' } as const, (encoding) => ({
    apply: (draft: TableDraft) => (draft.encoding = encoding),
  })),
};
