import { useState } from 'preact/hooks';
import {
  Button,
  EmptyState,
  PageLayout,
  ProofStatus,
  Table,
  Time,
  type DataTableColumn,
} from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { transactionKindText } from '../common/transaction-kind-text.ts';
import { SHOW_MORE_COUNT, ShowMore } from '../common/show-more.tsx';
import { CallResult } from '../common/call-result.tsx';
import { filterFormFromQuery, stashFilterForm, toEventFilter, type FilterForm } from './filter.ts';
import { FilterFields } from './filter-fields.tsx';
import { UnusualEmergenciesNotice } from './unusual-emergencies.tsx';
import { EventCount } from './event-count.tsx';
import { ActorName } from '../administrator/actor-name.tsx';
import { currentQuery, navigate } from '../../router/location.ts';

type EventPage = OutputOf<'auditor.getEventPage'>;
type Older = EventPage['next'];
type Row = EventPage['rows'][number];

/** The ledger's events, newest first. Filters are applied to one batch at a time. */
export function Page() {
  const [form, setForm] = useState(() => filterFormFromQuery(currentQuery.value));
  const [shown, setShown] = useState(SHOW_MORE_COUNT);
  const [older, setOlder] = useState<Older>(null);
  const events = useCall('auditor.getEventPage', {
    filter: toEventFilter(form),
    shown,
    ...(older && { before: older.before }),
  });
  const goTo = (next: Older): void => {
    setOlder(next);
    setShown(SHOW_MORE_COUNT);
  };
  return (
    <PageLayout
      isWide
      title={t('auditor.events.title')}
      lead={t('auditor.events.lead')}
      actions={
        <Button
          kind="secondary"
          onClick={() => {
            stashFilterForm(form);
            navigate('/auditor/export');
          }}
        >
          {t('auditor.export.title')}
        </Button>
      }
    >
      <UnusualEmergenciesNotice />
      <FilterFields
        form={form}
        onChange={(next) => {
          setForm(next);
          goTo(null);
        }}
      />
      <CallResult state={events} what={t('administrator.reading')}>
        {(page) => (
          <>
            <EventCount page={page} older={older} />
            <Found page={page} form={form} isWhole={older === null && page.next === null} />
            <ShowMore
              older={page.found - page.rows.length}
              onMore={() => setShown(shown + SHOW_MORE_COUNT)}
            />
            {older === null && page.next === null ? null : (
              <div class="actions">
                {page.next === null ? null : (
                  <Button kind="secondary" onClick={() => goTo(page.next)}>
                    {t('auditor.events.older')}
                  </Button>
                )}
                {older === null ? null : (
                  <Button kind="secondary" onClick={() => goTo(null)}>
                    {t('auditor.events.newest')}
                  </Button>
                )}
              </div>
            )}
            <ProofStatus height={page.height} signers={page.signersMin} total={page.validators} />
          </>
        )}
      </CallResult>
    </PageLayout>
  );
}

function Found({ page, form, isWhole }: { page: EventPage; form: FilterForm; isWhole: boolean }) {
  if (page.rows.length === 0) {
    if (!isWhole) return null;
    return <EmptyState {...titleAndText('auditor.events.empty')} />;
  }
  return (
    <Table
      caption={t('auditor.events.title')}
      isCaptionHidden
      pageSize={Number.MAX_SAFE_INTEGER}
      rows={page.rows}
      keyOf={({ transaction }) => transaction}
      columns={columns(form)}
    />
  );
}

/** Only the patient who was searched for by name is shown by name; the others appear as numbers. */
const columns = ({ concerning, name }: FilterForm): DataTableColumn<Row>[] => [
  { label: t('auditor.column.time'), cell: ({ timeMs }) => <Time atMs={timeMs} withSeconds /> },
  { label: t('auditor.column.what'), isHead: true, cell: (row) => <EventDescription row={row} /> },
  { label: t('auditor.column.by'), cell: ({ sender }) => <ActorName {...sender} withHome /> },
  {
    label: t('auditor.column.patient'),
    cell: ({ patient }) =>
      patient === null ? (
        <span class="soft">–</span>
      ) : (
        <ActorName {...patient} name={patient.id === concerning ? name : ''} />
      ),
  },
  {
    label: t('auditor.column.block'),
    isNumber: true,
    cell: ({ height, transaction }) => (
      <span title={transaction} translate={false}>
        {height}
      </span>
    ),
  },
];

function EventDescription({ row }: { row: Row }) {
  const { kind, subject, sender, patient, records } = row;
  const isOther =
    subject !== null && subject.role !== '' && subject.id !== sender.id && subject.id !== patient?.id;
  return (
    <>
      {transactionKindText(kind)}
      {isOther ? (
        <>
          {': '}
          <ActorName {...subject} />
        </>
      ) : null}
      {records > 0 ? <span class="soft small"> {t('auditor.records', { count: records })}</span> : null}
    </>
  );
}
