import { useState } from 'preact/hooks';
import {
  CommitNotice,
  EmptyState,
  Link,
  List,
  ListRow,
  Literal,
  PageLayout,
  Panel,
  Table,
} from '../../design/index.ts';
import { dateText } from '../../i18n/format.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import type { PageProps } from '../../router/route.ts';
import { useCall } from '../../state/use-call.ts';
import { useCommit, type OnCommitted } from '../../state/use-confirmation.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { CallResult } from '../common/call-result.tsx';
import { WardBar } from '../patient/ward-bar.tsx';
import { textFor } from '../patient/ward-text.ts';
import { chartLocation } from '../record/chart-location.ts';
import { ConfirmButton } from './confirm-button.tsx';
import { CardPanel } from './patient-card.tsx';
import { TeamField, teamText } from './team-fields.tsx';

/** `ward` is empty for the reader's own record. */
type Props = OutputOf<'team.of-patient'> & { ward: string; onDone: OnCommitted };

/** A patient or her guardian decides which teams can read her record. */
export function Page({ parameters }: PageProps) {
  const chart = chartLocation(parameters);
  const ward = chart.chartRef.patient;
  const state = useCall('team.of-patient', { patient: ward });
  const { height, onDone } = useCommit(state.reload);
  return (
    <PageLayout title={t('team.care.title')} lead={textFor(ward, 'team.own.lead')} isWide>
      <WardBar chart={chart} />
      <CommitNotice height={height} what={t('team.own.saved')} />
      <CallResult state={state}>
        {(view) =>
          view.isAvailable ? (
            <>
              <Periods {...view} ward={ward} onDone={onDone} />
              <p>
                <Link to={`${chart.base}/accesses`}>{t('team.own.history')}</Link>
              </p>
              <BarredTeams {...view} ward={ward} onDone={onDone} />
              <ChooseTeam key={height} {...view} ward={ward} onDone={onDone} />
            </>
          ) : (
            <EmptyState title={t('team.off')} />
          )
        }
      </CallResult>
      <CardPanel ward={ward} state={state} />
    </PageLayout>
  );
}

function Periods({ patient, periods, ward, onDone }: Props) {
  if (periods.length === 0) return <EmptyState {...titleAndText('team.own.none')} />;
  return (
    <Table
      caption={t('team.care.title')}
      isCaptionHidden
      rows={periods}
      keyOf={({ id }) => id}
      columns={[
        { label: t('team.name'), isHead: true, cell: (team) => <Literal>{teamText(team)}</Literal> },
        { label: t('team.scope'), cell: ({ scope }) => t(`team.scope.${scope}`) },
        { label: t('team.own.ground'), cell: ({ ground }) => textFor(ward, `team.ground.${ground}`) },
        { label: t('team.own.since'), cell: ({ sinceMs }) => <Literal>{dateText(sinceMs)}</Literal> },
        {
          label: t('team.own.until'),
          cell: ({ untilMs }) =>
            untilMs === null ? t('team.own.no-end') : <Literal>{dateText(untilMs)}</Literal>,
        },
        {
          label: t('team.actions'),
          cell: (team) => (
            <div class="actions">
              <ConfirmButton
                action="end"
                subject={team}
                call="team.discharge"
                input={{ patient, team: team.id }}
                onDone={onDone}
              />
              <ConfirmButton
                action="bar"
                subject={team}
                call="team.bar"
                input={{ patient: ward, team: team.id }}
                onDone={onDone}
              />
            </div>
          ),
        },
      ]}
    />
  );
}

function BarredTeams({ patient, barred, onDone }: Props) {
  return barred.length === 0 ? null : (
    <Panel title={t('team.own.barred')}>
      <List>
        {barred.map((team) => (
          <ListRow
            key={team.id}
            title={<Literal>{teamText(team)}</Literal>}
            action={
              <ConfirmButton
                action="unbar"
                subject={team}
                call="team.refer"
                input={{ patient, team: team.id }}
                onDone={onDone}
              />
            }
          />
        ))}
      </List>
    </Panel>
  );
}

function ChooseTeam({ patient, periods, barred, ward, onDone }: Props) {
  const state = useCall('team.all', undefined);
  const [chosen, setChosen] = useState('');
  const settled = new Set(
    [...barred, ...periods.filter(({ untilMs }) => untilMs === null)].map(({ id }) => id),
  );
  const hasFullAccess = periods.some(({ id, scope }) => id === chosen && scope === 'full');
  return (
    <CallResult state={state}>
      {(all) => {
        const teams = all.filter(({ id }) => !settled.has(id));
        const team = teams.find(({ id }) => id === chosen);
        // Opening care again cannot narrow it.
        const kinds = (['full', 'summary', 'home'] as const).filter((kind) =>
          kind === 'summary' ? !hasFullAccess : team?.scope === 'full',
        );
        return teams.length === 0 ? null : (
          <Panel title={t('team.own.choose')}>
            <TeamField teams={teams} value={chosen} onChange={setChosen} />
            {team === undefined ? null : (
              <div class="actions">
                {kinds.map((kind) => (
                  <ConfirmButton
                    key={kind}
                    action={`give-${kind}`}
                    subject={team}
                    call="team.refer"
                    input={{ patient, team: chosen, kind }}
                    onDone={onDone}
                  />
                ))}
                <ConfirmButton
                  action="bar"
                  subject={team}
                  call="team.bar"
                  input={{ patient: ward, team: chosen }}
                  onDone={onDone}
                />
              </div>
            )}
          </Panel>
        );
      }}
    </CallResult>
  );
}
