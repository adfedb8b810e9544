import { Data, Table } from '../../design/index.ts';
import type { Column } from '../../design/index.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { signName } from '../../i18n/clinical-names.ts';
import { numberText } from '../../i18n/format.ts';
import { manner } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { shortId } from '../common/person-name.tsx';

type Row = OutputOf<'researcher.export'>['rows'][number];

const FIGURES = ['count', 'lowest', 'mean', 'highest'] as const;
const SEXES = ['female', 'male', 'other'] as const;

/** What was measured of the people of an export, under its pseudonyms. */
export function Cohort({ rows }: { rows: readonly Row[] }) {
  if (rows.length === 0) return <p>{t('researcher.cohort.none')}</p>;
  return (
    <Table
      caption={t('researcher.cohort.title')}
      rows={rows}
      keyOf={({ person, system, code, unit }) => [person, system, code, unit].join(' ')}
      columns={columns()}
    />
  );
}

const columns = (): Column<Row>[] => [
  {
    id: 'person',
    label: t('researcher.cohort.person'),
    isHead: true,
    sort: ({ person }) => person,
    cell: ({ person }) => <Data isCode>{shortId(person)}</Data>,
  },
  {
    id: 'sex',
    label: t('researcher.cohort.sex'),
    cell: ({ sex }) => {
      const known = SEXES.find((each) => each === sex);
      return t(known === undefined ? 'design.unknown' : `researcher.cohort.sex.${known}`);
    },
  },
  {
    id: 'born',
    label: t('researcher.cohort.born'),
    sort: ({ born }) => born,
    cell: ({ born }) => (born === '' ? t('design.unknown') : <Data>{born}</Data>),
  },
  {
    id: 'measure',
    label: t('researcher.cohort.measure'),
    sort: ({ code }) => code,
    cell: ({ code, unit }) => (
      <>
        <Data>{signName(code)}</Data> {unit === '' ? null : <Data>{`(${manner().unit(unit)})`}</Data>}
      </>
    ),
  },
  ...FIGURES.map((figure): Column<Row> => ({
    id: figure,
    label: t(`researcher.cohort.${figure}`),
    isNumber: true,
    sort: (row) => row[figure],
    cell: (row) => <Data>{numberText(row[figure])}</Data>,
  })),
];
