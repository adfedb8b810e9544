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
import { groupIntoVisits, leadOf } from '../../worker/patient/visits.ts';
import { eventText } from './event-text.ts';
import { Readers } from './readers.tsx';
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
/** The event that names a visit, with all of the visit's events. Any other event stands alone. */
type Visit = Row & { events: Row[] };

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
  const account = accountOf(form, events.kind === 'ready' ? events.value.rows : []);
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
            {account === undefined ? null : <Readers key={account} account={account} />}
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

/** The account that the filter names: in full, or by a beginning that one listed patient has. */
function accountOf({ concerning }: FilterForm, rows: readonly Row[]): string | undefined {
  const typed = concerning.trim().toLowerCase();
  if (!/^[0-9a-f]{4,64}$/.test(typed)) return undefined;
  const ids = new Set(rows.flatMap(({ patient }) => (patient?.id.startsWith(typed) ? patient.id : [])));
  return typed.length === 64 ? typed : ids.size === 1 ? [...ids][0] : undefined;
}

function visitsOf(rows: readonly Row[]): Visit[] {
  const lines = rows.map((row, i) => ({
    ...row,
    subject: '',
    grant: '',
    row,
    position: -i,
    actor: `${row.sender.id} ${row.patient?.id ?? row.transaction}`,
    action: row.code ?? '',
    part: row.isRecall ? ('recall' as const) : null,
  }));
  return groupIntoVisits(lines).flatMap((visit) => {
    const lead = leadOf(visit);
    return lead ? { ...lead.row, events: visit.map(({ row }) => row) } : [];
  });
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
      rows={visitsOf(page.rows)}
      keyOf={({ transaction }) => transaction}
      columns={columns(form)}
    />
  );
}

/** Only the patient who was searched for by name is shown by name; the others appear as numbers. */
const columns = ({ concerning, name }: FilterForm): DataTableColumn<Visit>[] => [
  { label: t('auditor.column.time'), cell: ({ timeMs }) => <Time atMs={timeMs} withSeconds /> },
  { label: t('auditor.column.what'), isHead: true, cell: (visit) => <VisitDescription visit={visit} /> },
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

function VisitDescription({ visit }: { visit: Visit }) {
  if (visit.events.length === 1) return <EventDescription row={visit} />;
  return (
    <details>
      <summary>
        {eventText(visit)}{' '}
        <span class="soft small">{t('auditor.visit', { number: visit.events.length })}</span>
      </summary>
      <ul class="small">
        {visit.events.map((row) => (
          <li key={row.transaction} title={row.transaction}>
            <Time atMs={row.timeMs} withSeconds /> <EventDescription row={row} />
          </li>
        ))}
      </ul>
    </details>
  );
}

function EventDescription({ row }: { row: Row }) {
  const { subject, sender, patient, records, isView } = row;
  const isOther =
    subject !== null && subject.role !== '' && subject.id !== sender.id && subject.id !== patient?.id;
  return (
    <>
      {eventText(row)}
      {isOther ? (
        <>
          {': '}
          <ActorName {...subject} />
        </>
      ) : null}
      {records > 0 && !isView ? (
        <span class="soft small"> {t('auditor.records', { count: records })}</span>
      ) : null}
    </>
  );
}
