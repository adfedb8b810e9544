import { useState } from 'preact/hooks';
import {
  CommitStatus,
  fieldErrorIf,
  FocusOnMount,
  Form,
  Notice,
  PageLayout,
  RadiosField,
  SubmitRow,
  TextArea,
  type FieldError,
} from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import type { PageProps } from '../../router/route.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { ReferralKind } from '../../worker/team/care.ts';
import type { TeamRow } from '../../worker/team/teams.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { CallResult } from '../common/call-result.tsx';
import { backToChart, chartLocation } from '../record/chart-location.ts';
import { RecordBanner } from '../record/record-banner.tsx';
import { CardField, TeamField } from './team-fields.tsx';

interface Referred {
  height: number;
  isHandover: boolean;
}

/** Refers a patient to a team, or hands her over to a new home team. */
export function Page({ parameters }: PageProps) {
  const chart = chartLocation(parameters);
  const { patient } = chart.chartRef;
  const [care, teams] = [useCall('team.care', { patient }), useCall('team.all', undefined)];
  const [done, setDone] = useState<Referred>();
  return (
    <PageLayout
      title={t('team.refer.title')}
      back={done?.isHandover ? { to: '/doctor/ward', label: t('team.list.title') } : backToChart(chart)}
    >
      {/* A handover ends this doctor's access to the chart. */}
      {done?.isHandover ? null : <RecordBanner patient={patient} />}
      {done !== undefined ? (
        <FocusOnMount>
          <Notice tone="good" title={t('team.refer.done')}>
            <CommitStatus height={done.height} />
          </Notice>
        </FocusOnMount>
      ) : (
        <CallResult state={care}>
          {({ periods, isHomeDoctor }) => (
            <CallResult state={teams}>
              {(all) => (
                <ReferralForm
                  patient={patient}
                  teams={all.filter(
                    (team) => !periods.some(({ id, untilMs }) => id === team.id && untilMs === null),
                  )}
                  isHomeDoctor={isHomeDoctor}
                  onDone={setDone}
                />
              )}
            </CallResult>
          )}
        </CallResult>
      )}
    </PageLayout>
  );
}

function ReferralForm(props: {
  patient: string;
  teams: TeamRow[];
  isHomeDoctor: boolean;
  onDone: (done: Referred) => void;
}) {
  const { patient, teams } = props;
  const [note, refer] = [useAction('doctor.add-note'), useAction('team.refer')];
  const [team, setTeam] = useState('');
  const [chosen, setChosen] = useState<ReferralKind>('full');
  const [card, setCard] = useState('');
  const [text, setText] = useState('');
  const [savedText, setSavedText] = useState('');
  const [problems, setProblems] = useState<FieldError[]>([]);
  const isSummaryTeam = teams.find(({ id }) => id === team)?.scope === 'summary';
  const kind = isSummaryTeam ? 'summary' : chosen;
  const kinds: ReferralKind[] = props.isHomeDoctor ? ['full', 'summary', 'home'] : ['full', 'summary'];
  const submit = async (): Promise<void> => {
    setProblems(fieldErrorIf(team === '', 'team', t('team.refer.missing')));
    if (team === '') return;
    // The letter goes first, because a handover ends the writer's access. The summary scope could not read it.
    if (kind !== 'summary' && text.trim() !== '' && text !== savedText) {
      if (!(await note.run({ patient, title: t('team.refer.letter'), text }))) return;
      setSavedText(text);
    }
    const done = await refer.run({ patient, team, kind, card });
    if (done !== undefined) props.onDone({ ...done, isHandover: kind === 'home' });
  };
  return (
    <Form onSubmit={submit} problems={problems}>
      <TeamField teams={teams} value={team} onChange={setTeam} />
      <RadiosField
        name="kind"
        label={t('team.refer.kind')}
        value={kind}
        onChange={setChosen}
        choices={kinds.map((value) => ({
          value,
          label: t(`team.refer.${value}`),
          disabled: isSummaryTeam && value !== 'summary',
        }))}
      />
      {kind === 'home' ? <CardField hint={t('team.refer.card')} value={card} onInput={setCard} /> : null}
      {kind === 'summary' ? null : (
        <TextArea
          name="letter"
          label={t('team.refer.letter')}
          hint={t('team.refer.letter.hint')}
          isOptional
          rows={8}
          lengthMax={20_000}
          value={text}
          onInput={setText}
        />
      )}
      <ActionStatus of={note} working={t('doctor.note.working')} />
      <ActionStatus of={refer} working={t('design.commit.waiting')} />
      {refer.error !== undefined && savedText !== '' ? <Notice text={t('team.refer.letter.saved')} /> : null}
      <SubmitRow label={t('team.refer.action')} isBusy={note.isRunning || refer.isRunning} />
    </Form>
  );
}
