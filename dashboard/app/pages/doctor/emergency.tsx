import '../record/document.css';
import '../record/record.css';
import '../common/link-cards.css';
import { useEffect, useState } from 'preact/hooks';
import {
  Button,
  CommitNotice,
  FocusOnMount,
  Literal,
  Loading,
  Notice,
  PageLayout,
  Panel,
  Tag,
  Time,
} from '../../design/index.ts';
import { followChanges } from '../../state/follow-changes.ts';
import { session } from '../../state/session.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import { useReloadUntilDecided } from '../../state/use-decision.ts';
import { useWatchedChart } from '../../state/use-watched-chart.ts';
import type { EmergencyOpened } from '../../worker/doctor/emergency.ts';
import type { EmergencyRow } from '../../worker/emergencies.ts';
import { purposeName } from '../../i18n/clinical-names.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { SHOW_MORE_COUNT, ShowMore } from '../common/show-more.tsx';
import { PatientSummarySheet } from '../record/patient-summary.tsx';
import { CallResult } from '../common/call-result.tsx';
import { EmergencyReasonQuote } from '../common/emergency-reason.tsx';
import { EmergencyForm } from './emergency-form.tsx';
import { ApproversPanel, PatientDoctors } from './phone-list.tsx';
import { personNameText } from '../common/name-text.ts';
import { ResourceRow, ResourceTags } from '../record/resource-row.tsx';
import { PrintButton, ReceiptsPanel } from '../record/receipts.tsx';
import { ActionStatus } from '../common/action-status.tsx';

/**
 * Emergency access without the patient's consent, which needs a reason and a second person, expires, and is
 * reviewed. Active accesses come first.
 */
export function Page() {
  const [limit, setLimit] = useState(SHOW_MORE_COUNT);
  const state = useCall('doctor.listDoctorEmergencies', { limit });
  const [height, setHeight] = useState<number>();
  const [endedHeight, setEndedHeight] = useState<number>();
  const rows = state.kind === 'ready' ? state.value.rows : [];
  // Other people may countersign or end an access. One failed reload must not end the wait for them.
  useReloadUntilDecided(state, state.kind === 'failed' || rows.some(isMoving), {
    patients: rows.filter(isMoving).map(({ patient }) => patient),
  });
  const me = session.value.kind === 'signed-in' ? session.value.person.id : '';
  const mine = rows.filter(({ doctor }) => doctor === me);
  const [lastOpened, setOpened] = useState<{ id: string; patient: string; content: EmergencyOpened }>();
  // Hide the summary when its emergency access ends.
  const opened = mine.some((row) => isOpen(row) && row.id === lastOpened?.id) ? lastOpened : undefined;
  // The summary stays mounted while the list is unknown or the page locked, so that it misses no change.
  const followed = state.kind === 'ready' && session.value.kind !== 'locked' ? opened : lastOpened;
  const asked = rows.find(({ requestedHeight }) => requestedHeight === height);
  // The form returns when its request has lapsed or ended.
  useEffect(() => {
    if (asked !== undefined && !isMoving(asked)) setHeight(undefined);
  }, [asked?.phase]);
  const list = (title: string, some: readonly EmergencyRow[]) =>
    some.length === 0 ? null : (
      <Panel title={title}>
        <ul class="lines">
          {some.map((row) => (
            <EmergencyItem
              key={row.id}
              row={row}
              isMine={row.doctor === me}
              isShown={row.id === opened?.id}
              onOpened={(content) => setOpened({ id: row.id, patient: row.patient, content })}
              onEnded={noting(setEndedHeight)}
            />
          ))}
        </ul>
      </Panel>
    );
  const noting = (note: (height?: number) => void) => (at?: number) => {
    note(at);
    state.reload();
  };
  return (
    <PageLayout
      title={t('doctor.emergency.title')}
      lead={opened === undefined ? t('doctor.emergency.lead') : undefined}
      isWide={mine.some(isOpen)}
    >
      {height === undefined || (asked?.phase ?? 'waiting') !== 'waiting' ? null : (
        <Notice tone="good" title={t('doctor.emergency.done')}>
          <p>{t('doctor.emergency.done.text')}</p>
        </Notice>
      )}
      <CommitNotice height={endedHeight} />
      {followed === undefined ? null : (
        <FocusOnMount key={followed.id}>
          <Opened opened={followed.content} patient={followed.patient} isHidden={opened === undefined} />
        </FocusOnMount>
      )}
      {mine.some(({ phase }) => phase === 'waiting') ? <ApproversPanel /> : null}
      {list(t('doctor.emergency.now'), mine.filter(isMoving))}
      {opened?.content.livePatient !== null ? null : (
        <ReceiptsPanel
          opened={opened.content}
          text={t('doctor.opened.emergency', { threshold: opened.content.threshold })}
        />
      )}
      {height === undefined && opened === undefined ? (
        <>
          <ol class="numbered">
            {(['one', 'two', 'three', 'four'] as const).map((step) => (
              <li key={step}>{t(`doctor.emergency.${step}`)}</li>
            ))}
          </ol>
          <EmergencyForm onAsked={noting(setHeight)} />
        </>
      ) : null}
      <CallResult state={state}>
        {({ older }) => (
          <>
            {list(
              t('doctor.emergency.mine'),
              mine.filter((row) => !isMoving(row)),
            )}
            {list(
              t('doctor.emergency.others'),
              rows.filter((row) => !mine.includes(row)),
            )}
            <ShowMore older={older} onMore={() => setLimit(limit + SHOW_MORE_COUNT)} />
          </>
        )}
      </CallResult>
    </PageLayout>
  );
}

const isOpen = ({ phase }: EmergencyRow): boolean => phase === 'open';
const isMoving = (row: EmergencyRow): boolean => row.phase === 'waiting' || isOpen(row);

const PHASES = ['waiting', 'open', 'over', 'lapsed'] as const;

interface EmergencyItemProps {
  row: EmergencyRow;
  isMine: boolean;
  /** Whether this access's summary is shown at the top of the page. */
  isShown: boolean;
  onOpened: (content: EmergencyOpened) => void;
  onEnded: (height?: number) => void;
}

function EmergencyItem({ row, isMine, isShown, onOpened, onEnded }: EmergencyItemProps) {
  const end = useAction('doctor.endEmergencyAsDoctor');
  const open = useAction('doctor.openEmergencyAsDoctor');
  const show = async (): Promise<void> => {
    const content = await open.run({ id: row.id });
    if (content !== undefined) onOpened(content);
  };
  const phase = PHASES.find((each) => each === row.phase);
  const stop = async (): Promise<void> => {
    const done = await end.run({ id: row.id });
    if (done !== undefined) onEnded(done.height);
  };
  return (
    <li>
      <span class="line-title">
        <Literal>{personNameText(row.patientName, row.patient)}</Literal>
      </span>
      <span class="line-end">
        <Tag tone={phase === 'open' ? 'halt' : phase === 'waiting' ? 'wait' : 'plain'}>
          {phase === undefined ? <Literal>{row.phase}</Literal> : t(`sharing.emergency.phase.${phase}`)}
        </Tag>
      </span>
      <span class="line-facts">
        <span>{purposeName(row.reason)}</span>
        <Time atMs={row.requestedAtMs} />
        {row.expiresAtMs === null ? null : (
          <span>
            {t('doctor.granted.until')} <Time atMs={row.endedAtMs || row.expiresAtMs} />
          </span>
        )}
        {row.verdict === 'justified' || row.verdict === 'not-justified' ? (
          <span>{t(`sharing.emergency.verdict.${row.verdict}`)}</span>
        ) : null}
      </span>
      {isMine ? null : (
        <p>
          {t('doctor.emergency.by')} <Literal>{personNameText(row.doctorName, row.doctor)}</Literal>
          {t('design.comma')}
          <Literal>{row.doctorHome}</Literal>
        </p>
      )}
      <EmergencyReasonQuote text={row.text} />
      {isMine && isMoving(row) ? (
        <div class="sheet">
          <h3>{t('phone.doctors')}</h3>
          <PatientDoctors patient={row.patient} />
        </div>
      ) : null}
      {phase === 'open' && isMine ? (
        <div class="stack sheet">
          {row.expiresAtMs === null ? null : <Countdown untilMs={row.expiresAtMs} onOver={onEnded} />}
          <ActionStatus of={end} />
          <ActionStatus of={open} />
          {open.isRunning ? <Loading what={t('doctor.emergency.opening')} /> : null}
          <div class="actions">
            <Button
              kind={isShown ? 'secondary' : 'primary'}
              isBusy={open.isRunning}
              onClick={() => void show()}
            >
              {t('doctor.emergency.open')}
            </Button>
            {isShown ? <PrintButton /> : null}
            <Button kind="secondary" isBusy={end.isRunning} onClick={() => void stop()}>
              {t('sharing.emergency.end')}
            </Button>
          </div>
        </div>
      ) : null}
    </li>
  );
}

/** Shows the summary and any other entries that the patient has made available for emergencies. */
function Opened(props: { opened: EmergencyOpened; patient: string; isHidden: boolean }) {
  const { opened, patient, isHidden } = props;
  const { summary, warning, gap, records, livePatient } = opened;
  useWatchedChart({ patient });
  // Each opening involves the institutions and leaves a receipt, so only the doctor repeats it.
  const [outdated, setOutdated] = useState<EmergencyOpened>();
  useEffect(
    () => followChanges({ patients: [patient] }, { onChange: (known) => known && setOutdated(opened) }).stop,
    [opened],
  );
  if (isHidden) return null;
  // An outdated summary is shown after the entries that it may be missing.
  const sheet = summary === null ? null : <PatientSummarySheet summary={summary} isLive={gap === 'live'} />;
  return (
    <div class="stack">
      <div role="status">
        {outdated === opened ? <Notice tone="wait" text={t('doctor.emergency.changed')} /> : null}
      </div>
      {warning ? (
        <Notice
          tone={warning.kind === 'person' ? 'halt' : 'wait'}
          title={t(`doctor.emergency.${warning.kind}`)}
          text={t('doctor.emergency.searched', {
            name: warning.searched.name,
            born: formatPhrase({ date: warning.searched.born }),
          })}
        />
      ) : null}
      {gap === null ? null : (
        <Notice tone={gap === 'behind' ? 'halt' : 'wait'} {...titleAndText(`doctor.emergency.${gap}`)} />
      )}
      {opened.unavailable === 0 ? null : (
        <Notice tone="halt" {...titleAndText('doctor.emergency.unavailable')} />
      )}
      {opened.hasUnreadable ? <Notice tone="halt" {...titleAndText('doctor.emergency.unreadable')} /> : null}
      {livePatient === null ? null : (
        <p class="no-print">
          <a href={`/doctor/patients/${livePatient}`}>{t('doctor.emergency.chart')}</a>
        </p>
      )}
      {gap === 'behind' ? null : sheet}
      {records.map(({ id, read, json }) => (
        <Panel key={id}>
          <ul class="lines">
            <li>
              {read === null ? t('clinical.untitled') : <ResourceRow read={read} />}
              {read === null ? null : (
                <span class="line-facts">
                  {formatPhrase(read.time)} <ResourceTags read={read} />
                </span>
              )}
            </li>
          </ul>
          {json === '' ? null : (
            <details>
              <summary>{t('record.source.show')}</summary>
              <pre class="source" dir="ltr" tabIndex={0} translate={false}>
                {json}
              </pre>
            </details>
          )}
        </Panel>
      ))}
      {gap === 'behind' ? sheet : null}
    </div>
  );
}

const TICK_MS = 1_000;
const MINUTE_MS = 60_000;
/** Maximum remaining time that is displayed in minutes. */
const MINUTES_SHOWN_MAX = 120;

/** A persistent notice that this is an emergency access, with the time until it expires. */
function Countdown({ untilMs, onOver }: { untilMs: number; onOver: () => void }) {
  const [nowMs, setNowMs] = useState(Date.now());
  const isOver = nowMs >= untilMs;
  useEffect(() => {
    const timer = setInterval(() => setNowMs(Date.now()), TICK_MS);
    return () => clearInterval(timer);
  }, []);
  useEffect(() => {
    if (isOver) onOver();
  }, [isOver]);
  const minutes = Math.max(0, Math.ceil((untilMs - nowMs) / MINUTE_MS));
  return (
    <Notice tone="halt" title={t('doctor.emergency.running')}>
      <p>
        {minutes > MINUTES_SHOWN_MAX
          ? t('doctor.emergency.left.hours', { count: Math.round(minutes / 60) })
          : t('doctor.emergency.left', { count: minutes })}
      </p>
    </Notice>
  );
}
