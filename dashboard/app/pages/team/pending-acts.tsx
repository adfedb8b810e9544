import { useState } from 'preact/hooks';
import {
  Button,
  CommitNotice,
  EmptyState,
  Link,
  Literal,
  Notice,
  PageLayout,
  Panel,
  SummaryList,
  Time,
  type SummaryRow,
} from '../../design/index.ts';
import { dateText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import { useConfirmation } from '../../state/use-confirmation.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { ActorName } from '../administrator/actor-name.tsx';
import { CallResult } from '../common/call-result.tsx';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import { shortId } from '../common/person-name.tsx';
import { teamText } from './team-fields.tsx';
import { Queue } from '../administrator/approvals.tsx';
import { useLimit } from '../common/show-more.tsx';

type Act = OutputOf<'team.listPendingActs'>[number];
type TeamChange = Extract<Act, { proposed: object }>;

/** The administrator's page of pending approvals. Doctors see the same list on their worklist. */
export function Page() {
  const [limit, more] = useLimit();
  const queue = useCall('administrator.listApplications', { limit });
  const begun = queue.kind === 'ready' ? queue.value.people.filter(({ approvals }) => approvals > 0) : [];
  const hasNone = queue.kind === 'ready' && begun.length + queue.value.more === 0;
  return (
    <PageLayout title={t('team.pending.title')} isWide>
      <CallResult state={queue}>
        {({ more: unread }) =>
          hasNone ? null : (
            <Panel title={t('team.pending.applications')}>
              {begun.length === 0 ? null : <Queue people={begun} />}
              {more(unread)}
            </Panel>
          )
        }
      </CallResult>
      <PendingActs isAlone={hasNone} />
    </PageLayout>
  );
}

/**
 * Lists the joint actions that the user can approve or is waiting on. An empty list is hidden unless it
 * is alone on its page.
 */
export function PendingActs({ isAlone = false }) {
  const state = useCall('team.listPendingActs', undefined);
  const { asked, ask, height, onClose, onDone } = useConfirmation<Act>(state.reload);
  const [outcome, setOutcome] = useState<OutputOf<'team.approveAct'>>();
  const isEmpty = state.kind === 'loading' || (state.kind === 'ready' && state.value.length === 0);
  if (!isAlone && isEmpty && height === undefined) return null;
  return (
    <>
      <CommitNotice height={height} what={outcomeText(outcome)} />
      <CallResult state={state}>
        {(acts) =>
          acts.length === 0 ? (
            <EmptyState {...titleAndText('team.pending.none')} />
          ) : (
            acts.map((act, i) => (
              <Panel key={act.id} title={`${i + 1}. ${t(`team.pending.${act.kind}`)}`}>
                {act.canApprove ? <p class="soft">{t('team.pending.lead')}</p> : null}
                <SummaryList
                  rows={[
                    ...detailsOf(act),
                    { label: t('team.pending.by'), value: <ActorName {...act.by} withHome /> },
                    { label: t('team.pending.expires'), value: <Time atMs={act.expiresAtMs} /> },
                  ]}
                />
                {act.kind === 'extend' && act.needsOutsideApproval ? (
                  <p>{t('team.pending.outside')}</p>
                ) : null}
                {act.kind === 'home' && act.canApprove && act.by.role === 'doctor' ? (
                  <p>
                    {t('team.pending.home.why')}{' '}
                    <Link to={`/administrator/people/${act.patient.id}`}>
                      {t('team.pending.home.details')}
                    </Link>
                  </p>
                ) : null}
                {act.kind === 'wake' || act.kind === 'wake-closed' || act.kind === 'wake-duplicate' ? (
                  <p>{t(`team.pending.${act.kind}.why`)}</p>
                ) : null}
                {act.kind === 'reopen' && act.by.role === 'patient' ? (
                  <p>
                    {t(`team.pending.reopen.by-${act.by.id === act.patient.id ? 'patient' : 'guardian'}`)}
                  </p>
                ) : null}
                {act.kind === 'card' && act.by.role === 'administrator' ? (
                  <Notice
                    tone="wait"
                    title={t('team.pending.office-card')}
                    text={t(`team.pending.office-card.${act.hasCardRules ? 'held' : 'unheld'}`)}
                  />
                ) : null}
                {act.canApprove ? (
                  <div class="actions">
                    <Button onClick={() => ask(act)}>{t('team.approve')}</Button>
                  </div>
                ) : (
                  <Notice tone="wait" text={t(`team.pending.waits.${awaitedRole(act)}`)} />
                )}
              </Panel>
            ))
          )
        }
      </CallResult>
      {asked === undefined ? null : (
        <ConfirmDialog
          title={t(`team.pending.${asked.kind}`)}
          call="team.approveAct"
          input={{ id: asked.id }}
          action={t('team.approve')}
          kind="primary"
          onClose={onClose}
          onDone={(done) => {
            setOutcome(done);
            onDone(done);
          }}
        >
          <SummaryList rows={detailsOf(asked)} />
          {'proposed' in asked &&
          asked.proposed.archive &&
          asked.proposed.archive.id !== asked.present?.archive?.id ? (
            <p>{t('archive.approval')}</p>
          ) : null}
          <p>
            {t(
              asked.kind === 'card' && asked.by.role === 'administrator'
                ? 'team.pending.office-card.text'
                : `team.pending.${asked.kind}.text`,
            )}
          </p>
        </ConfirmDialog>
      )}
    </>
  );
}

function outcomeText(outcome: OutputOf<'team.approveAct'> | undefined): string {
  if (outcome?.isComplete === false) return t('team.pending.again');
  const card = outcome?.card;
  return t(card === 'unsealed' || card === 'held' ? `team.pending.done.${card}` : 'team.pending.done');
}

function awaitedRole(act: Act) {
  if (act.kind.startsWith('wake') && act.by.role === 'doctor') return 'outsider';
  if ('proposed' in act) return 'colleague';
  return act.by.role === 'administrator' ? 'doctor' : 'administrator';
}

function detailsOf(act: Act): (SummaryRow | false)[] {
  if ('proposed' in act) return teamRows(act);
  const patient = { label: t('doctor.column.patient'), value: <Patient {...act.patient} /> };
  if (act.kind === 'card')
    return [patient, { label: t('team.pending.letters'), value: <Literal isCode>{act.letters}</Literal> }];
  if (act.team !== undefined)
    return [
      patient,
      { label: t('team.name'), value: <Literal>{teamText(act.team)}</Literal> },
      act.kind === 'extend' &&
        act.untilMs !== null && { label: t('team.until'), value: <Literal>{dateText(act.untilMs)}</Literal> },
    ];
  if (act.kind === 'reopen')
    return [
      patient,
      act.closedAs !== null && {
        label: t('team.pending.closed-as'),
        value: t(`team.pending.closed-as.${act.closedAs}`),
      },
      act.survivor !== null && { label: t('team.pending.merged-into'), value: <Patient {...act.survivor} /> },
    ];
  return [
    patient,
    act.survivor !== null && { label: t('team.pending.survivor'), value: <Patient {...act.survivor} /> },
  ];
}

/** Lists every setting, with the current value shown below each one that changes. */
function teamRows({ proposed, present }: TeamChange): SummaryRow[] {
  const row = (label: string, text: (settings: TeamChange['proposed']) => string): SummaryRow => ({
    label,
    value: (
      <>
        <Literal>{text(proposed)}</Literal>
        {present === null || text(present) === text(proposed) ? null : (
          <div class="soft small">{t('team.pending.was', { value: text(present) })}</div>
        )}
      </>
    ),
  });
  return [
    row(t('team.name'), ({ name }) => name || t('design.unknown')),
    row(t('team.scope'), ({ scope }) => t(`team.scope.${scope}`)),
    row(
      t('team.leads'),
      ({ leads }) =>
        listText(leads.map(({ name, id }) => `${name} (${shortId(id)})`).toSorted()) || t('keys.none'),
    ),
    row(t('team.successor'), ({ successor }) =>
      successor ? `${teamText(successor)} (${shortId(successor.id)})` : t('keys.none'),
    ),
    row(t('archive.title'), ({ archive }) =>
      archive ? `${archive.name} (${shortId(archive.id)})` : t('archive.none'),
    ),
  ];
}

/**
 * Shows a patient with the account number, because duplicate records have the same name and date of birth.
 */
function Patient({ id, name, born }: { id: string; name: string; born: string }) {
  const date = born.length === 'YYYY-MM-DD'.length ? dateText(Date.parse(born), 'UTC') : born;
  return (
    <>
      {name === '' ? t('team.pending.unnamed') : <Literal>{name}</Literal>}
      {born === '' ? null : <div class="soft small">{t('team.pending.born', { date })}</div>}
      <div class="soft small">{t('team.pending.number', { number: shortId(id) })}</div>
    </>
  );
}
