import { Literal, Table, type DataTableColumn } from '../../design/index.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { measurementName } from '../../i18n/clinical-names.ts';
import { numberText } from '../../i18n/format.ts';
import { currentLocale } from '../../i18n/locale.ts';
import { hasTranslation, t } from '../../i18n/translate.ts';
import { shortId } from '../common/person-name.tsx';

type Row = OutputOf<'researcher.exportStudy'>['rows'][number];

const STATISTICS = ['count', 'lowest', 'mean', 'highest'] as const;
const SEXES = ['female', 'male', 'other'] as const;

/** The measurements in an export, by pseudonym. */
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

/** The translated name if there is one, otherwise the English name, with the code. */
export function measureText(code: string, name: string): string {
  const isTranslated = hasTranslation(`clinical.sign.${code}`);
  if (!isTranslated && name === '') return measurementName(code);
  return `${isTranslated ? measurementName(code) : name}, ${code}`;
}

/** Two decimals would show a troponin of 0.004 as 0. */
const statisticText = (value: number): string =>
  Math.abs(value) >= 10 ? numberText(value) : numberText(Number(value.toPrecision(4)), 8);

const columns = (): DataTableColumn<Row>[] => [
  {
    label: t('researcher.cohort.person'),
    isHead: true,
    sort: ({ person }) => person,
    cell: ({ person }) => <Literal isCode>{shortId(person)}</Literal>,
  },
  {
    label: t('researcher.cohort.sex'),
    cell: ({ sex }) => {
      const known = SEXES.find((each) => each === sex);
      return t(known === undefined ? 'design.unknown' : `researcher.cohort.sex.${known}`);
    },
  },
  {
    label: t('researcher.cohort.born'),
    sort: ({ born }) => born,
    cell: ({ born }) => (born === '' ? t('design.unknown') : <Literal>{born}</Literal>),
  },
  {
    label: t('researcher.cohort.measure'),
    sort: ({ code }) => code,
    cell: ({ code, name, unit }) => (
      <>
        <Literal>{measureText(code, name)}</Literal>{' '}
        {unit === '' ? null : <Literal>{`(${currentLocale().unit(unit)})`}</Literal>}
      </>
    ),
  },
  ...STATISTICS.map((statistic): DataTableColumn<Row> => ({
    label: t(`researcher.cohort.${statistic}`),
    isNumber: true,
    sort: (row) => row[statistic],
    cell: (row) => <Literal>{statisticText(row[statistic])}</Literal>,
  })),
];
