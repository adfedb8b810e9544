import { useEffect, useState } from 'preact/hooks';
import { listText } from '../../../i18n/locale.ts';
import { patientBase } from '../../../router/profile-paths.ts';
import { areTasksCounted, taskCounts } from '../../../state/tasks.ts';
import { actingFor } from '../../../state/profile.ts';
import { refreshTaskCounts } from '../../../state/watch-tasks.ts';
import { call } from '../../../worker/rpc/call.ts';
import { Button, Panel, SummaryList, Tag } from '../../../design/index.ts';
import { categoryNames, purposeName } from '../../../i18n/clinical-names.ts';
import { dateText } from '../../../i18n/format.ts';
import { t } from '../../../i18n/translate.ts';
import { useCall } from '../../../state/use-call.ts';
import type { GrantRow } from '../../../worker/patient/sharing.ts';
import { CallResult } from '../../common/call-result.tsx';
import { personNameText } from '../../common/name-text.ts';
import { ConsultReplies, useUnreadConsults, type UnreadByShare } from '../../messaging/consult.tsx';
import { LengthenButton } from '../../sharing/lengthen-button.tsx';
import { foldLengthened, unreadOf, type Lengthened } from '../../sharing/lengthened-shares.ts';
import { PreviewButton } from '../../sharing/preview-button.tsx';
import { studyRow } from '../../sharing/request-details.tsx';
import { RevokeDialog } from '../../sharing/revoke-dialog.tsx';
import { ShareAgainNotice } from '../../sharing/share-again-notice.tsx';
import { recordedPeriodLines } from '../../sharing/share-period.ts';
import { AccessRow, AskFirst, ReadsTag, RemainingAccess, type SectionProps } from './access-row.tsx';

/** Lists the shares with doctors and studies. `height` is the block of the last change made on the page. */
export function Shares({ ward, list, onDone, height }: SectionProps & { height: number | undefined }) {
  const unread = useUnreadConsults();
  const hasNewStudies = (taskCounts.value[`${patientBase(ward)}/sharing/studies`] ?? 0) > 0;
  useEffect(() => {
    if (hasNewStudies)
      call('study.markEnrolmentsSeen', { patient: ward }).then(refreshTaskCounts, () => undefined);
  }, [ward, areTasksCounted()]);
  return (
    <>
      <Panel title={t('access.shares')} icon="share">
        {list.shares.length === 0 ? <p class="soft">{t('access.shares.none')}</p> : null}
        <ul class="lines">
          {byInvitation(foldLengthened(list.shares)).map((row) => (
            <AccessRow
              key={(row.earlier[0] ?? row).id}
              name={nameOf(row)}
              status={row.obstacle ? <ReadsTag reads={null} obstacle={row.obstacle} /> : untilText(row)}
              needsAttention={Boolean(unreadOf(row, unread)) || (hasNewStudies && Boolean(row.invitation))}
              facts={<Facts row={row} hasEnd={row.obstacle !== null} />}
              actions={
                <>
                  <PreviewButton patient={ward} share={row} name={nameOf(row)} />
                  {row.whoCanEnd === 'caller' ? (
                    <LengthenButton patient={ward} share={row} name={nameOf(row)} onDone={onDone} />
                  ) : null}
                </>
              }
              whoCanEnd={row.whoCanEnd}
              end={<EndShare {...{ ward, list, row, onDone }} />}
            >
              <Terms row={row} unread={unread} />
            </AccessRow>
          ))}
        </ul>
      </Panel>
      <EndedShares key={height} ward={ward} unread={unread} isOpen={height !== undefined} />
    </>
  );
}

function EndShare({ ward, list, row, onDone }: SectionProps & { row: Lengthened<GrantRow> }) {
  const [isAsking, setAsking] = useState(false);
  const shares = list.shares.filter((one) => groupOf(one) === groupOf(row) || row.earlier.includes(one));
  const question = {
    name: nameOf(row),
    call: 'patient.revokeShare',
    input: { grant: row.id, patient: ward },
    onDone,
  } as const;
  if (row.invitation)
    return (
      <AskFirst
        {...question}
        action={t('study.withdraw')}
        title={t('study.withdraw.title', { title: row.study?.title ?? '' })}
      >
        <p>{t('study.withdraw.does')}</p>
        <p>{t('study.withdraw.not')}</p>
        <RemainingAccess list={list} rows={shares} />
      </AskFirst>
    );
  return (
    <>
      <Button
        kind="secondary"
        label={`${t('sharing.revoke')}: ${question.name}`}
        onClick={() => setAsking(true)}
      >
        {t('sharing.revoke')}
      </Button>
      {isAsking ? (
        <RevokeDialog {...question} share={row} onClose={() => setAsking(false)}>
          <RemainingAccess list={list} rows={shares} />
        </RevokeDialog>
      ) : null}
    </>
  );
}

const nameOf = ({ delegateName, delegate }: GrantRow): string => personNameText(delegateName, delegate);
const untilText = ({ expiresAtMs }: GrantRow): string =>
  t('patient.sharing.until', { date: dateText(expiresAtMs) });
const groupOf = ({ invitation, id }: GrantRow): string => invitation?.id ?? id;

/** Shows a study as one row, with the names of all its data managers. */
function byInvitation<Row extends GrantRow & { obstacle?: string | null }>(rows: readonly Row[]): Row[] {
  return [...Map.groupBy(rows, groupOf).values()].flatMap((same) => {
    const first = same.find(({ state, obstacle }) => state === 'running' && !obstacle) ?? same[0];
    return first?.invitation ? { ...first, delegateName: listText(same.map(nameOf)) } : same;
  });
}

function Facts({ row, hasEnd }: { row: GrantRow; hasEnd: boolean }) {
  const { delegateRole: role } = row;
  return (
    <>
      {role === 'doctor' || role === 'researcher' ? <Tag>{t(`shell.role.${role}`)}</Tag> : null}
      <span>{t('patient.sharing.since', { date: dateText(row.createdMs) })}</span>
      {hasEnd ? <span>{untilText(row)}</span> : null}
      <span>
        {row.isOwn
          ? t('access.shares.by-you')
          : row.issuerRole === 'patient'
            ? t('access.shares.by-patient')
            : t('patient.sharing.by', { name: personNameText(row.issuerName, row.issuer) })}
      </span>
    </>
  );
}

function Terms({ row, unread }: { row: GrantRow & { earlier?: GrantRow[] }; unread: UnreadByShare }) {
  const isRunning = row.state === 'running';
  const what = row.categories.length === 0 ? t('sharing.what.unknown') : categoryNames(row.categories);
  return (
    <>
      <SummaryList
        rows={[
          ...studyRow(row.study),
          isRunning && {
            label: t('sharing.access'),
            value: t(row.mayTreat ? 'sharing.access.treat' : 'sharing.access.read'),
          },
          row.invitation?.basis !== undefined && {
            label: t('study.basis'),
            value: t(`study.basis.${row.invitation.basis}`),
          },
          { label: t('patient.sharing.what'), value: what },
          row.scope.length > 0 && {
            label: t('sharing.new.months'),
            value: recordedPeriodLines(row).map((line) => <div key={line}>{line}</div>),
          },
          isRunning && {
            label: t('sharing.new.later.label'),
            value: t(row.includesNew ? 'sharing.later.yes' : 'sharing.later.no'),
          },
          row.purpose !== '' && { label: t('patient.sharing.why'), value: purposeName(row.purpose) },
        ]}
      />
      {[...(row.earlier ?? []), row].map(({ id }) => (
        <ConsultReplies
          key={id}
          grant={id}
          name={nameOf(row)}
          isRunning={isRunning}
          unread={unread[id]}
          label={{ patient: actingFor.value }}
        />
      ))}
    </>
  );
}

const isEnded = ({ state }: GrantRow): boolean => state === 'over' || state === 'revoked';

function EndedShares({ ward, unread, isOpen }: { ward: string; unread: UnreadByShare; isOpen: boolean }) {
  const state = useCall('patient.listGrants', { patient: ward });
  return (
    <CallResult state={state}>
      {(all) => {
        // The ended term of a running share stays here while it has replies, because the list above has only running terms.
        const ended = foldLengthened(all).flatMap((row) =>
          isEnded(row) ? row : foldLengthened(row.earlier.filter((one) => isEnded(one) && one.id in unread)),
        );
        return (
          <>
            <ShareAgainNotice shares={all} />
            {ended.length === 0 ? null : (
              <details open={isOpen || ended.some((row) => unreadOf(row, unread))}>
                <summary>{t('patient.sharing.former')}</summary>
                <Panel>
                  <ul class="lines">
                    {byInvitation(ended).map((row) => (
                      <AccessRow
                        key={row.id}
                        name={nameOf(row)}
                        status={
                          <Tag>
                            {t(row.state === 'over' ? 'sharing.state.over' : 'sharing.state.revoked')}
                          </Tag>
                        }
                        needsAttention={Boolean(unreadOf(row, unread))}
                        facts={<Facts row={row} hasEnd={row.state === 'over'} />}
                        whoCanEnd="caller"
                        end={null}
                      >
                        <Terms row={row} unread={unread} />
                      </AccessRow>
                    ))}
                  </ul>
                </Panel>
              </details>
            )}
          </>
        );
      }}
    </CallResult>
  );
}
