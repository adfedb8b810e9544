import { useState } from 'preact/hooks';
import {
  CopyCode,
  fieldErrorIf,
  Form,
  Notice,
  Panel,
  SubmitRow,
  type FieldError,
} from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { useAction } from '../../state/use-action.ts';
import type { TeamRow } from '../../worker/team/teams.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { CardField, TeamField } from '../team/team-fields.tsx';
import type { RegistrationProps } from './close-record.tsx';

/** The next step for a patient without an account whose home team has left the network. */
export function DepartedTeam({ view, name, onDone }: RegistrationProps) {
  const { patient, home, departedTeam } = view;
  if (departedTeam === null) return null;
  const { step, homeTeams } = departedTeam;
  return (
    <Panel title={t('desk.departed')}>
      <div class="stack">
        <Notice tone="wait" text={t(`desk.departed.${step}`, { home })} />
        {step === 'move' ? <CopyCode code={patient} label={t('administrator.profile.id')} /> : null}
        {homeTeams.length > 0 ? <HomeTeamForm {...{ view, name, onDone }} teams={homeTeams} /> : null}
      </div>
    </Panel>
  );
}

/** Makes one of the user's teams the home team, with the patient's card. */
export function HomeTeamForm({
  view: { patient, home, homeApproval },
  teams,
  onDone,
}: RegistrationProps & { teams: TeamRow[] }) {
  const refer = useAction('team.refer');
  const [team, setTeam] = useState(teams.length === 1 ? (teams[0]?.id ?? '') : '');
  const [card, setCard] = useState('');
  const [problems, setProblems] = useState<FieldError[]>([]);
  const submit = async (): Promise<void> => {
    const found = [
      ...fieldErrorIf(team === '', 'team', t('team.refer.missing')),
      ...fieldErrorIf(card.trim() === '', 'card', t('team.card.missing')),
    ];
    setProblems(found);
    if (found.length > 0) return;
    const done = await refer.run({ patient, team, kind: 'home', card });
    setCard('');
    if (done !== undefined) onDone(done);
  };
  return (
    <>
      <h3>{t('desk.stay.home')}</h3>
      {homeApproval?.isPending ? (
        <Notice
          tone="wait"
          title={t('desk.stay.home.pending')}
          text={t('desk.stay.home.pending.text', { home })}
        />
      ) : null}
      {homeApproval?.isPending === false ? <p>{t('desk.stay.home.approval', { home })}</p> : null}
      <Form onSubmit={submit} problems={problems}>
        <TeamField teams={teams} hint={t('desk.enrol.purpose.home.hint')} value={team} onChange={setTeam} />
        <CardField hint={t('desk.stay.home.card')} value={card} onInput={setCard} />
        <ActionStatus of={refer} working={t('design.commit.waiting')} />
        <SubmitRow
          label={t(homeApproval ? 'desk.stay.home.ask' : 'desk.stay.home.action')}
          isBusy={refer.isRunning}
        />
      </Form>
    </>
  );
}
