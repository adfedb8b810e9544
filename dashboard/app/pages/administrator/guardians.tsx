import { calendarDay } from '#base';
import { useState } from 'preact/hooks';
import { Button, CommitNotice, DateField, PageLayout, Panel, Table } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { dateText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { GuardianshipTag, RenewalTag } from '../common/guardianship-tag.tsx';
import { CallResult } from '../common/call-result.tsx';
import { ConsentNeeded } from './consent-needed.tsx';
import { dayAfter, DAYS_MAX, endOfDayMs, ProposeGuardian } from './propose-guardian.tsx';
import { useConfirmation, type ConfirmationState } from '../../state/use-confirmation.ts';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import { BlockTime } from '../common/block-time.tsx';
import { actorLabel, ActorName } from './actor-name.tsx';
import { useLimit } from '../common/show-more.tsx';

type Row = OutputOf<'administrator.listGuardianships'>['rows'][number];
interface PendingAction {
  act: 'confirm' | 'renew' | 'end';
  row: Row;
}

/** Guardians of the institution's patients. One administrator proposes a guardian and another confirms. */
export function Page() {
  const [limit, more] = useLimit();
  const view = useCall('administrator.listGuardianships', { limit });
  const { asked, ask, height, ...answer } = useConfirmation<PendingAction>(view.reload);
  return (
    <PageLayout isWide title={t('ties.guardian.office.title')} lead={t('ties.guardian.office.lead')}>
      <CommitNotice height={height} />
      <CallResult state={view} what={t('administrator.reading')}>
        {({ rows, patients, canRenew, older }) => (
          <>
            <Panel title={t('ties.guardian.office.list')}>
              {rows.length === 0 && older !== 0 ? (
                <p class="soft">{t('administrator.none-checked')}</p>
              ) : (
                <Guardianships rows={rows} canRenew={canRenew} onAsk={ask} />
              )}
              {more(older)}
              {!canRenew && rows.some(({ isEnding }) => isEnding) ? (
                <p>{t('ties.guardian.office.renew.off')}</p>
              ) : null}
            </Panel>
            <ProposeGuardian patients={patients} onDone={answer.onDone} />
          </>
        )}
      </CallResult>
      {asked === undefined ? null : <Confirm asked={asked} {...answer} />}
    </PageLayout>
  );
}

interface ActionProps {
  canRenew: boolean;
  onAsk: (asked: PendingAction) => void;
}

function Guardianships({ rows, ...actions }: ActionProps & { rows: readonly Row[] }) {
  if (rows.length === 0) return <p class="soft">{t('ties.guardian.office.none')}</p>;
  return (
    <Table
      caption={t('ties.guardian.office.list')}
      isCaptionHidden
      rows={rows}
      keyOf={({ patient, guardian }) => `${patient}/${guardian}`}
      columns={[
        {
          label: t('ties.guardian.office.patient'),
          isHead: true,
          cell: ({ patient, patientName }) => <ActorName id={patient} name={patientName} role="patient" />,
        },
        {
          label: t('ties.guardian.office.guardian'),
          cell: ({ guardian, guardianName }) => (
            <ActorName id={guardian} name={guardianName} role="patient" />
          ),
        },
        {
          label: t('ties.guardian.office.state'),
          cell: (row) => (
            <>
              <GuardianshipTag {...row} /> <RenewalTag {...row} />
              {row.needsConsent ? (
                <div class="soft small">
                  <ConsentNeeded />
                </div>
              ) : null}
            </>
          ),
        },
        {
          label: t('ties.guardian.office.until'),
          sort: ({ untilMs }) => untilMs,
          cell: ({ untilMs }) => <span translate={false}>{dateText(untilMs)}</span>,
        },
        {
          label: t('ties.guardian.office.changed'),
          sort: ({ changedHeight }) => changedHeight,
          cell: ({ changedMs }) => <BlockTime atMs={changedMs} />,
        },
        {
          label: t('ties.guardian.office.action'),
          cell: (row) => <GuardianshipActions row={row} {...actions} />,
        },
      ]}
    />
  );
}

const called = (name: string, id: string): string => actorLabel({ id, name, role: 'patient' });

function GuardianshipActions({ row, canRenew, onAsk }: ActionProps & { row: Row }) {
  const { state, renewal, isProposedByMe } = row;
  if (state === 'ended' || state === 'over') return null;
  const who = called(row.patientName, row.patient);
  return (
    <>
      {(renewal?.state ?? state) === 'proposed' && !isProposedByMe && !row.needsConsent ? (
        <Button
          kind="secondary"
          label={`${t('ties.guardian.office.confirm')}: ${who}`}
          onClick={() => onAsk({ act: 'confirm', row })}
        >
          {t('ties.guardian.office.confirm')}
        </Button>
      ) : null}
      {canRenew && state === 'active' && renewal === null ? (
        <Button
          kind="secondary"
          label={`${t('ties.guardian.office.renew')}: ${who}`}
          onClick={() => onAsk({ act: 'renew', row })}
        >
          {t('ties.guardian.office.renew')}
        </Button>
      ) : null}
      <Button
        kind="quiet"
        label={`${t('ties.guardian.office.end')}: ${who}`}
        onClick={() => onAsk({ act: 'end', row })}
      >
        {t('ties.guardian.office.end')}
      </Button>
    </>
  );
}

function Confirm({
  asked,
  ...answer
}: Pick<ConfirmationState<PendingAction>, 'onClose' | 'onDone'> & { asked: PendingAction }) {
  const { act, row } = asked;
  const [until, setUntil] = useState(dayAfter(DAYS_MAX));
  const pair = { patient: row.patient, guardian: row.guardian };
  const words = act === 'confirm' && row.renewal !== null ? 'confirm-renewal' : act;
  const facts = {
    guardian: called(row.guardianName, row.guardian),
    patient: called(row.patientName, row.patient),
    date: dateText(row.renewal?.untilMs ?? row.untilMs),
  };
  return (
    <ConfirmDialog
      title={t(`ties.guardian.office.${words}.title`)}
      call="administrator.actOnGuardian"
      input={
        act === 'renew' ? { act: 'propose', ...pair, untilMs: endOfDayMs(until) || 0 } : { act, ...pair }
      }
      action={t('ties.guardian.office.sign')}
      kind={act === 'end' ? 'danger' : 'primary'}
      {...answer}
    >
      <p>{t(`ties.guardian.office.${words}.text`, facts)}</p>
      {act === 'renew' ? (
        <DateField
          name="renew-until"
          label={t('ties.guardian.office.until')}
          hint={t('ties.guardian.office.until.hint')}
          value={until}
          onInput={setUntil}
          min={calendarDay(row.untilMs)}
          max={dayAfter(DAYS_MAX)}
        />
      ) : null}
    </ConfirmDialog>
  );
}
