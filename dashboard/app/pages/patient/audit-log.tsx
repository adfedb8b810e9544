import '../record/record.css';
import { useState } from 'preact/hooks';
import {
  Button,
  EmptyState,
  Literal,
  PageLayout,
  Panel,
  ProofStatus,
  Chips,
  Time,
} from '../../design/index.ts';
import { saveFile } from '../../design/save-file.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { AuditEntryView } from '../../worker/patient/audit-entries.ts';
import type { RefusalRow } from '../../worker/patient/audit-log.ts';
import { minuteText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';
import { automaticChecks, groupIntoVisits, leadOf, summarizeVisit } from '../../worker/patient/visits.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { actorText, auditEntryText, isByApp, recipientFacts, visitText } from './audit-text.ts';
import { CallResult } from '../common/call-result.tsx';
import { SHOW_MORE_COUNT, ShowMore } from '../common/show-more.tsx';
import { personNameText } from '../common/name-text.ts';
import { ActionStatus } from '../common/action-status.tsx';
import type { PageProps } from '../../router/route.ts';
import { patientBase } from '../../router/profile-paths.ts';
import { chartLocation } from '../record/chart-location.ts';
import { OpenedEntries } from './opened-entries.tsx';
import { useShareTerms } from './use-share-terms.ts';
import { textFor } from './ward-text.ts';

type Filter = 'others' | 'all';

export function Page({ parameters }: PageProps) {
  const chart = chartLocation(parameters);
  const { patient } = chart.chartRef;
  const [limit, setLimit] = useState(2 * SHOW_MORE_COUNT);
  const state = useCall('patient.getAuditLog', { limit, patient });
  const [filter, setFilter] = useState<Filter>('others');
  const rows = useShareTerms(patient, state.kind === 'ready' ? state.value.rows : []);
  return (
    <PageLayout title={textFor(patient, 'patient.accesses.title')} isWide>
      <Readers patient={patient} />
      <Chips<Filter>
        label={t('patient.accesses.filter')}
        value={filter}
        onChange={setFilter}
        choices={[
          { value: 'others', label: t('patient.accesses.others') },
          { value: 'all', label: t('patient.accesses.all') },
        ]}
      />
      <CallResult state={state}>
        {(view) => (
          <>
            <AuditEntryList
              rows={rows.filter((row) => filter === 'all' || !row.isOwn)}
              checks={automaticChecks(view.rows)}
              isWhole={view.older === 0}
            />
            <ShowMore older={view.older} onMore={() => setLimit(2 * Math.max(limit, view.rows.length))} />
            {view.older === 0 ? <ProofStatus {...view.proof} /> : null}
            <Refused refusals={view.refusals} />
            <KeyHistory patient={patient} list="keys" />
            <KeyHistory patient={patient} list="card" />
            <details class="panel">
              <summary>{t('patient.accesses.certainty.title')}</summary>
              <p>{textFor(patient, 'patient.accesses.lead')}</p>
              <p>{textFor(patient, 'patient.accesses.certainty.text')}</p>
            </details>
            <DownloadAuditLog patient={patient} />
          </>
        )}
      </CallResult>
    </PageLayout>
  );
}

/** It covers the whole history, and so loads only on request. */
function Readers({ patient }: { patient: string }) {
  const [isOpen, setOpen] = useState(false);
  const state = useCall('patient.listReaders', { patient }, isOpen);
  return (
    <details class="panel" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{textFor(patient, 'patient.accesses.readers')}</summary>
      <p class="soft">{t('patient.accesses.readers.text')}</p>
      {isOpen && (
        <CallResult state={state}>
          {(readers) =>
            readers.length === 0 ? (
              <EmptyState title={t('patient.accesses.readers.none')} />
            ) : (
              <ul class="lines">
                {readers.map(({ row, visits }) => (
                  <Visit key={row.position} rows={[row]} visits={visits} />
                ))}
              </ul>
            )
          }
        </CallResult>
      )}
    </details>
  );
}

/** One of the two lists that cover the whole history at once, and so load only on request. */
function KeyHistory({ patient, list }: { patient: string; list: 'keys' | 'card' }) {
  const [isOpen, setOpen] = useState(false);
  const state = useCall('team.getKeyHistory', { patient }, isOpen);
  return (
    <details class="panel" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{t(`team.history.${list}`)}</summary>
      <p class="soft">{t(`team.history.${list}.text`)}</p>
      {isOpen && (
        <CallResult state={state}>
          {(history) =>
            history[list].length === 0 ? (
              <EmptyState title={t(`team.history.${list}.none`)} />
            ) : (
              <ul class="lines">
                {history[list].map((row) => (
                  <Visit key={row.position} rows={[row]} />
                ))}
              </ul>
            )
          }
        </CallResult>
      )}
    </details>
  );
}

function AuditEntryList(props: {
  rows: readonly AuditEntryView[];
  checks?: ReadonlySet<number>;
  isWhole: boolean;
}) {
  const { checks, isWhole } = props;
  const rows = groupIntoVisits(props.rows, checks);
  if (rows.length === 0) {
    if (!isWhole) return null;
    return <EmptyState {...titleAndText('patient.accesses.empty')} />;
  }
  return (
    <section class="panel" aria-label={t('patient.accesses.list')}>
      <ul class="lines">
        {rows.map((visit) => {
          const position = visit.at(-1)?.position ?? -1;
          const Group = checks?.has(position) === true ? Checks : Visit;
          return <Group key={position} rows={visit} />;
        })}
      </ul>
    </section>
  );
}

/**
 * One team's automatic checks. The ledger does not record why a member got the keys, so the text does not
 * give a reason.
 */
function Checks({ rows }: { rows: readonly AuditEntryView[] }) {
  const [newest] = rows;
  if (newest === undefined) return null;
  const names = listText([...new Set(rows.map(actorText))]);
  return (
    <li>
      <details>
        <summary class="soft">
          {t('team.history.checks', { team: newest.team?.name ?? '', times: rows.length, names })}
        </summary>
        <p class="soft small">{t('team.history.checks.text')}</p>
        <Entries rows={rows} />
      </details>
      <span class="line-facts">
        <Time atMs={newest.timeMs} />
      </span>
    </li>
  );
}

function Entries({ rows }: { rows: readonly AuditEntryView[] }) {
  return (
    <ul class="lines">
      {rows.map((row) => (
        <li key={row.position}>
          <a href={`${patientBase(row.ward)}/accesses/${row.position}`}>{auditEntryText(row)}</a>
          <Time atMs={row.timeMs} />
        </li>
      ))}
    </ul>
  );
}

/** Roles whose label does not include the institution. */
const ROLES = ['doctor', 'staff', 'researcher', 'auditor'] as const;

/** One audit entry, or a visit's entries under their summary. */
function Visit({ rows, visits = 0 }: { rows: readonly AuditEntryView[]; visits?: number }) {
  const [isOpen, setOpen] = useState(false);
  const lead = leadOf(rows);
  if (lead === undefined) return null;
  const role = ROLES.find((one) => one === lead.actorRole);
  const { records } = summarizeVisit(rows);
  return (
    <li>
      {rows.length === 1 ? (
        <a class="line-title" href={`${patientBase(lead.ward)}/accesses/${lead.position}`}>
          {auditEntryText(lead)}
        </a>
      ) : (
        <details onToggle={(event) => setOpen(event.currentTarget.open)}>
          <summary class="line-title">{visitText(lead, rows)}</summary>
          <Entries rows={rows} />
          {isOpen && records.length > 0 && (
            <>
              <p class="soft small">{t('patient.accesses.entries')}</p>
              <OpenedEntries patient={lead.ward} ids={records} />
            </>
          )}
        </details>
      )}
      <span class="line-facts">
        <Time atMs={lead.timeMs} />
        {role === undefined ? null : (
          <span>
            {t(`shell.role.${role}`)}
            {t('design.comma')}
            <Literal>{lead.actorHome}</Literal>
          </span>
        )}
        {visits > 1 && <span>{t('patient.accesses.visits', { number: visits })}</span>}
        {isByApp(lead) ? <span>{t('patient.accesses.automatic')}</span> : null}
        {recipientFacts(lead).map(({ label, text }) => (
          <span key={label}>
            {t('patient.recipient.label', { label })} <Literal>{text}</Literal>
          </span>
        ))}
      </span>
    </li>
  );
}

const REASONS = ['grant-revoked', 'grant-expired', 'delegate-not-active', 'emergency-over'] as const;

function Refused({ refusals }: { refusals: readonly RefusalRow[] }) {
  if (refusals.length === 0) return null;
  return (
    <Panel title={t('patient.accesses.refused')}>
      <p class="soft">{t('patient.accesses.refused.text')}</p>
      <ul class="lines">
        {refusals.map(({ delegate, delegateName, code, count, lastMs }) => (
          <li key={`${delegate}/${code}/${lastMs}`}>
            {t('patient.accesses.refused.line', {
              name: personNameText(delegateName, delegate),
              count,
              time: minuteText(lastMs),
              code: t(`patient.accesses.refused.${REASONS.find((one) => one === code) ?? 'other'}`),
            })}
          </li>
        ))}
      </ul>
    </Panel>
  );
}

function DownloadAuditLog({ patient }: { patient: string }) {
  const file = useAction('patient.exportAuditLog');
  const save = async (format: 'proof' | 'csv' | 'fhir'): Promise<void> => {
    const made = await file.run({ format, patient });
    if (made !== undefined) saveFile(made);
  };
  return (
    <Panel title={t('patient.accesses.save')}>
      <p class="soft">{t('patient.accesses.save.text')}</p>
      <div class="actions">
        {(['proof', 'csv', 'fhir'] as const).map((format) => (
          <Button key={format} kind="secondary" isBusy={file.isRunning} onClick={() => void save(format)}>
            {t(`patient.accesses.save.${format}`)}
          </Button>
        ))}
      </div>
      <ActionStatus of={file} />
    </Panel>
  );
}
