/** The entries of some months, as a list to print and as a file. */
import { useState } from 'preact/hooks';
import { calendarDay } from '#base';
import { monthsBetween } from '#client/clinical';
import {
  Button,
  EmptyState,
  fieldErrorIf,
  FocusOnMount,
  Form,
  GapNotice,
  PageLayout,
  SubmitRow,
  TextField,
  type FieldError,
} from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { patientBase } from '../../router/profile-paths.ts';
import { useCall } from '../../state/use-call.ts';
import { CallResult } from '../common/call-result.tsx';
import { parsePastDate, parseTypedDate } from '../common/typed-date.ts';
import { parseErrors } from '../common/typed-text.ts';
import { RecordBanner } from '../record/record-banner.tsx';
import { RecordRows } from '../record/record-rows.tsx';
import { monthRangeText } from '../sharing/share-period.ts';
import { Download } from './prepare-download.tsx';

const YEARS_MAX = 99;
const ROWS_PER_REQUEST = 2_000;

export function PeriodForm({ onChoose }: { onChoose: (months: string[]) => void }) {
  const [typed, setTyped] = useState({ from: '', to: '' });
  const [problems, setProblems] = useState<readonly FieldError[]>([]);
  const submit = (): void => {
    const [from, to] = [parsePastDate(typed.from), parseTypedDate(typed.to)];
    // A year alone runs from January to December.
    const first = `${from.value}-01`.slice(0, 7);
    const last = `${to.value || calendarDay(Date.now())}-12`.slice(0, 7);
    const found = [
      ...parseErrors('from', from),
      ...fieldErrorIf(from.value === '', 'from', t('patient.period.missing')),
      ...parseErrors('to', to),
    ];
    if (found.length === 0)
      found.push(
        ...fieldErrorIf(last < first, 'to', t('entry.until.wrong')),
        ...fieldErrorIf(
          Number(last.slice(0, 4)) - Number(first.slice(0, 4)) > YEARS_MAX,
          'from',
          t('patient.period.long'),
        ),
      );
    setProblems(found);
    if (found.length === 0) onChoose(monthsBetween(first, last));
  };
  return (
    <Form isCompact onSubmit={submit} problems={problems}>
      {(['from', 'to'] as const).map((name) => (
        <TextField
          key={name}
          name={name}
          label={t(`patient.period.${name}`)}
          hint={t(`patient.period.${name}.hint`)}
          value={typed[name]}
          onInput={(text) => setTyped({ ...typed, [name]: text })}
          width="medium"
          lengthMax={40}
        />
      ))}
      <SubmitRow label={t('patient.period.show')} kind="secondary" isBusy={false} />
    </Form>
  );
}

export function PeriodPage({
  patient,
  months,
  onClose,
}: {
  patient: string;
  months: readonly string[];
  onClose: () => void;
}) {
  const [count, setCount] = useState(ROWS_PER_REQUEST);
  const state = useCall('record.buildRecordList', { patient, months, count });
  const isLoaded = state.kind === 'ready' && state.isPart !== true && state.value.left === 0;
  return (
    <PageLayout title={t('patient.period.title', { period: monthRangeText(months) })}>
      <FocusOnMount>
        <div class="stack no-print">
          <div class="actions">
            <Button icon="print" disabled={!isLoaded} onClick={() => window.print()}>
              {t('design.print')}
            </Button>
            <Button kind="secondary" onClick={onClose}>
              {t('design.cancel')}
            </Button>
          </div>
          <p>{t('patient.period.file')}</p>
          <Download {...{ patient, months }} isSummary={false} />
          <p>
            <a href={`${patientBase(patient)}/series/all`}>{t('patient.period.trends')}</a>
          </p>
        </div>
      </FocusOnMount>
      <RecordBanner patient={patient} />
      <p class="soft">{t('patient.period.limits')}</p>
      <CallResult state={state}>
        {(list) => {
          // Like the file, the list has only the current versions.
          const rows = list.rows.filter(({ read }) => read?.struck == null);
          return (
            <>
              <GapNotice proof={list.proof} />
              {rows.length + list.coming + list.left === 0 ? (
                <EmptyState title={t(list.isComplete ? 'patient.period.none' : 'record.list.unknown')} />
              ) : (
                <RecordRows
                  list={{ ...list, rows }}
                  base={patientBase(patient)}
                  onEarlier={() => setCount(Math.max(count, list.reached) + ROWS_PER_REQUEST)}
                />
              )}
            </>
          );
        }}
      </CallResult>
    </PageLayout>
  );
}
