import '../common/common.css';
import { Link, Literal, Notice, PageLayout, Panel } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';
import { RefusedLoginsNotice } from '../openid/refused-notice.tsx';
import type { ComponentChildren } from 'preact';
import { numberText } from '../../i18n/format.ts';
import { UnconfirmedNotice } from '../common/show-more.tsx';

const ROLES = ['patient', 'doctor', 'staff', 'researcher', 'auditor', 'administrator'] as const;

interface StatTile {
  label: string;
  value: number;
  /** Whether somebody is waiting for the user to act. */
  isWaiting?: boolean;
  /** The page that lists the counted items. */
  to?: string;
  note?: ComponentChildren;
}

/** The administrator's pending tasks, and the institution's people. */
export function Page() {
  const home = useCall('administrator.getAdministratorHome', undefined);
  const tasks = useCall('administrator.countPeopleTasks', undefined);
  const tiles = tasks.kind === 'ready' ? peopleTiles(tasks.value) : undefined;
  const isPartial = tasks.kind === 'ready' && tasks.value.isPartial;
  return (
    <PageLayout isWide title={t('administrator.home.title')} lead={t('administrator.home.lead')}>
      <CallResult state={home} what={t('administrator.reading')}>
        {(now) => {
          const mine = now.waiting - now.waitingForOthers;
          const secondApprovals = now.actsToApprove + now.halfApproved;
          const isQuiet =
            mine +
              now.actsToApprove +
              now.emergenciesToCountersign +
              now.emergenciesToReview +
              now.olderEmergencies +
              now.proposalsToReview ===
            0;
          return (
            <>
              {now.isAway ? <Notice text={t('administrator.home.away')} /> : null}
              <RefusedLoginsNotice count={now.refusedLogins} />
              {now.untagged === 0 ? null : (
                <Notice
                  tone="wait"
                  title={t('administrator.untagged.count', {
                    number: numberText(now.untagged) + (now.mayHaveMoreUntagged ? '+' : ''),
                  })}
                >
                  <Link to="/administrator/people/duplicate-checks">{t('administrator.untagged.open')}</Link>
                </Notice>
              )}
              {isQuiet &&
              !now.isAway &&
              now.refusedLogins + now.untagged === 0 &&
              tiles?.length === 0 &&
              !isPartial ? (
                <Notice tone="good" {...titleAndText('administrator.home.quiet')} />
              ) : null}
              <StatTiles
                tiles={[
                  {
                    label: t('administrator.home.waiting'),
                    value: mine,
                    isWaiting: mine > 0,
                    to: '/administrator/approvals',
                    ...(now.waitingForOthers > 0
                      ? { note: t('administrator.home.others', { count: now.waitingForOthers }) }
                      : {}),
                  },
                  {
                    label: t('team.pending.title'),
                    value: secondApprovals,
                    isWaiting: secondApprovals > 0,
                    to: '/administrator/pending',
                  },
                  {
                    label: t('administrator.home.countersign'),
                    value: now.emergenciesToCountersign,
                    isWaiting: now.emergenciesToCountersign > 0,
                    to: '/administrator/emergencies',
                  },
                  {
                    label: t('administrator.home.review'),
                    value: now.emergenciesToReview,
                    isWaiting: now.emergenciesToReview > 0,
                    to: '/administrator/emergencies',
                    ...(now.olderEmergencies > 0
                      ? { note: t('administrator.home.older', { count: now.olderEmergencies }) }
                      : {}),
                  },
                  {
                    label: t('proposals.waiting'),
                    value: now.proposalsToReview,
                    isWaiting: now.proposalsToReview > 0,
                    to: '/administrator/proposals',
                  },
                  ...(tiles ?? []),
                ]}
              />
              <CallResult state={tasks}>
                {() => (isPartial ? <p class="soft small">{t('administrator.home.partial')}</p> : null)}
              </CallResult>
              <People now={now} />
              <p>
                <Link to="/network">{t('administrator.home.network')}</Link>
              </p>
            </>
          );
        }}
      </CallResult>
    </PageLayout>
  );
}

/** Tiles for the less common kinds of task. Those without a pending task are left out. */
function peopleTiles(tasks: OutputOf<'administrator.countPeopleTasks'>): StatTile[] {
  return (['moves', 'guardians', 'recovery', 'reinstatements'] as const).flatMap((kind) => {
    const { due, later, person } = tasks[kind];
    if (due + later === 0) return [];
    return {
      label: t(`administrator.home.${kind}`),
      value: due + later,
      isWaiting: due > 0,
      to: person === undefined ? `/administrator/${kind}` : `/administrator/people/${person}`,
      ...(later > 0 && { note: t('administrator.home.later', { number: numberText(later) }) }),
    };
  });
}

/** Counts of the institution's people. */
function People({ now }: { now: OutputOf<'administrator.getAdministratorHome'> }) {
  const { registered } = now;
  if (registered === null) return <UnconfirmedNotice />;
  return (
    <Panel title={t('administrator.home.people')}>
      <p class="soft">
        {t('administrator.home.people.at')} <Literal>{now.institution}</Literal>
      </p>
      <StatTiles
        tiles={ROLES.map((role) => ({
          label: t(`administrator.count.${role}`),
          value: registered[role] ?? 0,
          to: `/administrator/people?role=${role}`,
        }))}
      />
      <p>
        <Link to="/administrator/people/without-clinician">{t('administrator.unowned.title')}</Link>
      </p>
      <p>
        <Link to="/administrator/people?state=suspended">{t('administrator.count.suspended')}</Link>
      </p>
    </Panel>
  );
}

/** A row of labelled counts, without those that have nothing to say. */
function StatTiles({ tiles }: { tiles: readonly StatTile[] }) {
  const shown = tiles.filter(({ value, note }) => value > 0 || note !== undefined);
  return shown.length === 0 ? null : (
    <ul class="figures">
      {shown.map(({ label, value, isWaiting, to, note }) => (
        <li key={label} class={isWaiting === true ? 'is-waiting' : undefined}>
          <span class="value" translate={false}>
            {numberText(value)}
          </span>
          <span>{to === undefined ? label : <Link to={to}>{label}</Link>}</span>
          {note === undefined ? null : <span class="soft small">{note}</span>}
        </li>
      ))}
    </ul>
  );
}
