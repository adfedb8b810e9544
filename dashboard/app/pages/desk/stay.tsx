import { Link, Notice, Panel } from '../../design/index.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { teamText } from '../team/team-fields.tsx';
import type { RegistrationProps } from './close-record.tsx';
import { DeskAction } from './desk-action.tsx';
import { HomeTeamForm } from './home-team.tsx';

const CLOSED_STATES = { death: 'died', duplicate: 'duplicate' } as const;

/**
 * Actions for a patient enrolled for a single stay: reactivating the dormant team after a lost card or a closure, and
 * choosing the first home team. `isInChart` is false on pages from which a woken team still has to open the chart.
 */
export function Stay({
  view,
  name,
  onDone,
  onWake,
  isInChart,
}: RegistrationProps & { onWake: () => void; isInChart: boolean }) {
  const { patient, stay, closure, wakingNeedsRules: version } = view;
  if (stay === null) return null;
  const state = closure ? CLOSED_STATES[closure] : stay.isDormant ? 'dormant' : 'caring';
  const team = teamText(stay.team);
  return (
    <Panel title={t('desk.stay')}>
      <div class="stack">
        <p>{t(`desk.stay.${state}`, { team })}</p>
        {version === null ? null : <Notice tone="wait" text={t('desk.wake.needs-vote', { version })} />}
        {stay.isWakePending ? <Notice tone="wait" {...titleAndText('desk.wake.pending')} /> : null}
        {stay.canWake && version === null ? (
          <div class="actions">
            <DeskAction
              action={closure ? 'wake-closed' : 'wake'}
              name={name}
              call="desk.wakeDormantTeam"
              input={{ patient }}
              onDone={onWake}
            />
          </div>
        ) : null}
        {closure && view.canOpen && !isInChart ? (
          <div class="actions">
            <Link kind="primary" to={`/doctor/patients/${patient}?tab=registration`}>
              {t('desk.stay.open')}
            </Link>
          </div>
        ) : null}
        {stay.homeTeams.length > 0 ? (
          <HomeTeamForm {...{ view, name, onDone }} teams={stay.homeTeams} />
        ) : null}
      </div>
    </Panel>
  );
}
