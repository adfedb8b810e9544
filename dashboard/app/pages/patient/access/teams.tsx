import { useState } from 'preact/hooks';
import { Icon, Literal, Panel, SummaryList, Tag } from '../../../design/index.ts';
import { dateText } from '../../../i18n/format.ts';
import { listText } from '../../../i18n/locale.ts';
import { t } from '../../../i18n/translate.ts';
import { useCall } from '../../../state/use-call.ts';
import { CallResult } from '../../common/call-result.tsx';
import { personNameText } from '../../common/name-text.ts';
import { ConfirmButton } from '../../team/confirm-button.tsx';
import { TeamField, teamText } from '../../team/team-fields.tsx';
import { textFor } from '../ward-text.ts';
import { AccessRow, EndAccess, RemainingAccess, type AccessView, type SectionProps } from './access-row.tsx';
import { useNetworkTeams } from '../../team/network-teams.tsx';

type Team = AccessView['teams'][number];

const JOBS = ['doctor', 'staff', 'program', 'receptionist'] as const;

/** The wards and practices that care for the patient. */
export function Teams(section: SectionProps) {
  const { list, onDone } = section;
  const { teams, dormantTeam, barredTeams, patient } = list;
  const [isChoosing, setChoosing] = useState(false);
  if (!list.hasTeams) return null;
  return (
    <Panel title={t('team.care.title')} icon="people">
      {teams.length === 0 ? (
        <p class="soft">
          <strong>{t('team.own.none')}</strong> {t('team.own.none.text')}
        </p>
      ) : null}
      <ul class="lines">
        {teams.map((team) => (
          <CaringTeam key={team.id} {...section} team={team} />
        ))}
        {dormantTeam === null ? null : (
          <AccessRow
            name={teamText(dormantTeam)}
            status={<Tag tone="wait">{t('access.obstacle.paused')}</Tag>}
            facts={t('access.team.dormant')}
            whoCanEnd={dormantTeam.canBar ? 'caller' : 'key-holder'}
            end={<Bar {...section} team={dormantTeam} />}
          />
        )}
        {barredTeams.map((team) => (
          <AccessRow
            key={`barred ${team.id}`}
            name={teamText(team)}
            status={<Tag tone="halt">{t('access.team.barred')}</Tag>}
            whoCanEnd="caller"
            end={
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
        <li class="access-row">
          <details onToggle={(event) => setChoosing(event.currentTarget.open)}>
            <summary>
              <span class="line-title soft">{t('team.own.choose')}</span>
              <Icon name="expand" />
            </summary>
            <div class="access-terms">
              {isChoosing ? <ChooseTeam key={teams.length + barredTeams.length} {...section} /> : null}
            </div>
          </details>
        </li>
      </ul>
    </Panel>
  );
}

function Bar({ ward, list, onDone, team }: SectionProps & { team: { id: string; name: string } }) {
  const ended = [...list.teams, ...list.shares].filter(
    ({ id, dependsOn }) => id === team.id || dependsOn.includes(team.id),
  );
  return (
    <ConfirmButton
      action="bar"
      subject={team}
      call="team.barTeam"
      input={{ patient: ward, team: team.id }}
      onDone={onDone}
    >
      <RemainingAccess list={list} rows={ended} />
    </ConfirmButton>
  );
}

function CaringTeam({ team, ...section }: SectionProps & { team: Team }) {
  const { scope, ground, sinceMs, untilMs } = team;
  const facts = (
    <>
      <span>{textFor(section.ward, `team.ground.${ground}`)}</span>
      <span>{t('patient.sharing.since', { date: dateText(sinceMs) })}</span>
      <span>
        {untilMs === null
          ? t('team.own.no-end')
          : team.isOngoing
            ? t('team.own.ongoing')
            : t('patient.sharing.until', { date: dateText(untilMs) })}
      </span>
    </>
  );
  const end = (
    <>
      <EndAccess {...section} kind="team" row={team} name={team.name} action={t('team.end')}>
        <p>{t('access.end.team')}</p>
      </EndAccess>
      {team.canBar ? <Bar {...section} team={team} /> : null}
    </>
  );
  return (
    <AccessRow
      name={teamText(team)}
      status={
        <>
          <Tag>{t(`team.scope.${scope}`)}</Tag>
          {team.isOngoing ? <Tag>{t('team.referral.ongoing')}</Tag> : null}
        </>
      }
      facts={facts}
      whoCanEnd={team.whoCanEnd}
      end={end}
    >
      <Members team={team} />
    </AccessRow>
  );
}

/** Each kind of member, with their names and what they see. */
function Members({ team: { members, scope } }: { team: Team }) {
  const rows = JOBS.map((job) => {
    const names = members
      .filter((member) => member.job === job)
      .map(({ id, name, obstacle }) =>
        listText(
          [personNameText(name, id), ...(obstacle ? [`(${t(`access.obstacle.${obstacle}`)})`] : [])],
          ' ',
        ),
      );
    const value = (
      <>
        <Literal>{listText(names)}</Literal>
        <div class="soft small">{t(`access.sees.${job === 'receptionist' ? 'reception' : scope}`)}</div>
      </>
    );
    return names.length > 0 && { label: t(`access.job.${job}`), value };
  });
  return <SummaryList rows={rows} />;
}

function ChooseTeam(section: SectionProps) {
  const { patient, teams: caring, barredTeams } = section.list;
  const state = useCall('team.listAllTeams', undefined);
  const [chosen, setChosen] = useState('');
  const { teams: all, field } = useNetworkTeams(
    state.kind === 'ready' ? state.value : { teams: [], institutions: [] },
    chosen,
  );
  const settled = new Set(
    [...barredTeams, ...caring.filter(({ untilMs }) => untilMs === null)].map(({ id }) => id),
  );
  const hasFullAccess = caring.some(({ id, scope }) => id === chosen && scope === 'full');
  return (
    <CallResult state={state}>
      {() => {
        const teams = all.filter(({ id }) => !settled.has(id));
        const team = teams.find(({ id }) => id === chosen);
        // When care is reopened, do not offer a scope narrower than the current one.
        const kinds = (['full', 'summary', 'home'] as const).filter((kind) =>
          kind === 'summary' ? !hasFullAccess : team?.scope === 'full',
        );
        return teams.length === 0 && field === null ? (
          <p class="soft">{t('access.team.no-others')}</p>
        ) : (
          <div class="stack">
            {field}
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
                    onDone={section.onDone}
                  />
                ))}
                <Bar {...section} team={team} />
              </div>
            )}
          </div>
        );
      }}
    </CallResult>
  );
}
