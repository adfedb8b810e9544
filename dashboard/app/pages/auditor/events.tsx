import { useState } from 'preact/hooks';
import { Button, Empty, Page as Frame, ProofLine, Table, Time } from '../../design/index.ts';
import type { Column } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t } from '../../i18n/translate.ts';
import { kindText } from '../common/transaction-kind-text.ts';
import { More, STEP } from '../common/show-more.tsx';
import { Ready } from '../common/call-result.tsx';
import { filterOf, formOf, handOver } from './filter.ts';
import type { FilterForm } from './filter.ts';
import { FilterFields } from './filter-fields.tsx';
import { HowMany } from './event-count.tsx';
import { Who } from '../administrator/actor-name.tsx';
import { navigate, query } from '../../router/location.ts';

type EventPage = OutputOf<'auditor.events'>;
type Older = EventPage['next'];
type Line = EventPage['lines'][number];

/** What happened on this ledger, newest first; what fits a filter is looked for a stretch at a time. */
export function Page() {
  const [form, setForm] = useState(() => formOf(query.value));
  const [shown, setShown] = useState(STEP);
  const [older, setOlder] = useState<Older>(null);
  const events = useCall('auditor.events', {
    filter: filterOf(form),
    shown,
    ...(older && { before: older.before }),
  });
  const goTo = (next: Older): void => {
    setOlder(next);
    setShown(STEP);
  };
  return (
    <Frame
      isWide
      title={t('auditor.events.title')}
      lead={t('auditor.events.lead')}
      actions={
        <Button
          kind="secondary"
          onClick={() => {
            handOver(form);
            navigate('/auditor/export');
          }}
        >
          {t('auditor.export.title')}
        </Button>
      }
    >
      <FilterFields
        form={form}
        onChange={(next) => {
          setForm(next);
          goTo(null);
        }}
      />
      <Ready state={events} what={t('administrator.reading')}>
        {(page) => (
          <>
            <HowMany page={page} older={older} />
            <Found page={page} form={form} isWhole={older === null && page.next === null} />
            <More older={page.found - page.lines.length} onMore={() => setShown(shown + STEP)} />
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
            <ProofLine height={page.height} signers={page.signersMin} total={page.validators} />
          </>
        )}
      </Ready>
    </Frame>
  );
}

function Found({ page, form, isWhole }: { page: EventPage; form: FilterForm; isWhole: boolean }) {
  if (page.lines.length === 0) {
    if (!isWhole) return null;
    return (
      <Empty title={t('auditor.events.empty')}>
        <p>{t('auditor.events.empty.text')}</p>
      </Empty>
    );
  }
  return (
    <Table
      caption={t('auditor.events.title')}
      isCaptionHidden
      pageSize={Number.MAX_SAFE_INTEGER}
      rows={page.lines}
      keyOf={({ transaction }) => transaction}
      columns={columns(form)}
    />
  );
}

/** The patient who was looked for by name has one here; the others are numbers. */
const columns = ({ concerning, name }: FilterForm): Column<Line>[] => [
  { id: 'time', label: t('auditor.column.time'), cell: ({ timeMs }) => <Time atMs={timeMs} withSeconds /> },
  { id: 'what', label: t('auditor.column.what'), isHead: true, cell: (line) => <What line={line} /> },
  {
    id: 'by',
    label: t('auditor.column.by'),
    cell: ({ sender }) => <Who {...sender} withHome />,
  },
  {
    id: 'patient',
    label: t('auditor.column.patient'),
    cell: ({ patient }) =>
      patient === null ? (
        <span class="soft">–</span>
      ) : (
        <Who {...patient} name={patient.id === concerning ? name : ''} />
      ),
  },
  {
    id: 'block',
    label: t('auditor.column.block'),
    isNumber: true,
    cell: ({ height, transaction }) => (
      <span title={transaction} translate={false}>
        {height}
      </span>
    ),
  },
];

function What({ line }: { line: Line }) {
  const { kind, subject, sender, patient, records } = line;
  const isOther =
    subject !== null && subject.role !== '' && subject.id !== sender.id && subject.id !== patient?.id;
  return (
    <>
      {kindText(kind)}
      {isOther ? (
        <>
          {': '}
          <Who {...subject} />
        </>
      ) : null}
      {records > 0 ? <span class="soft small"> {t('auditor.records', { count: records })}</span> : null}
    </>
  );
}
