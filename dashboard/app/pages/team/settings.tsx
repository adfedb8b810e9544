import { useState } from 'preact/hooks';
import {
  CheckboxesField,
  EmptyState,
  fieldErrorIf,
  FocusOnMount,
  Form,
  Link,
  Notice,
  PageLayout,
  Panel,
  RadiosField,
  SubmitRow,
  TextField,
  type FieldError,
} from '../../design/index.ts';
import { matchesName } from '../../i18n/name-match.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import type { PageProps } from '../../router/route.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import type { TeamSettings } from '../../worker/team/settings.ts';
import { ActionStatus } from '../common/action-status.tsx';
import { CallResult } from '../common/call-result.tsx';
import { shortId } from '../common/person-name.tsx';
import { ArchiveField } from './archive.tsx';
import { Members } from './members.tsx';
import { TeamField } from './team-fields.tsx';
import { useOfferedPeople } from '../common/person-finder.tsx';
import { useNetworkTeams } from './network-teams.tsx';

const LEADS_MAX = 16;
const CANDIDATES_SHOWN_MAX = 12;

/** An administrator proposes a new team, or sees a team's members and proposes a change. */
export function Page({ parameters: { team = '' } }: PageProps) {
  const state = useCall('team.getTeamSettings', { team });
  const [height, setHeight] = useState<number>();
  const name = state.kind === 'ready' ? state.value.settings.name : '';
  return (
    <PageLayout
      title={name || t(team === '' ? 'team.create' : 'team.name')}
      back={{ to: '/administrator/teams', label: t('team.care.title') }}
    >
      <CallResult state={state}>
        {(view) => (
          <>
            {team === '' ? null : <Members team={team} onChanged={state.reload} />}
            {height === undefined ? (
              <Panel title={t('team.form.title')}>
                <SettingsForm {...view} onDone={setHeight} />
              </Panel>
            ) : (
              <FocusOnMount>
                <Notice tone="wait" {...titleAndText('team.form.done')}>
                  <p>
                    <Link to="/administrator/pending">{t('team.pending.title')}</Link>
                  </p>
                </Notice>
              </FocusOnMount>
            )}
          </>
        )}
      </CallResult>
    </PageLayout>
  );
}

function SettingsForm({
  settings,
  hasKey,
  onDone,
  ...view
}: OutputOf<'team.getTeamSettings'> & { onDone: (height: number) => void }) {
  const { people: candidates, finder, isEmpty } = useOfferedPeople(view.candidates);
  const propose = useAction('team.proposeTeam');
  const [values, setValues] = useState(settings);
  const [search, setSearch] = useState('');
  const [problems, setProblems] = useState<FieldError[]>([]);
  const set = (change: Partial<TeamSettings>): void => setValues((now) => ({ ...now, ...change }));
  // A lead may have been removed from the team while the form was open.
  const leads = values.leads.filter((lead) => candidates.some(({ id }) => id === lead));
  const matches = candidates.filter(({ name }) => matchesName(name, search)).slice(0, CANDIDATES_SHOWN_MAX);
  const submit = async (): Promise<void> => {
    const found = [
      ...fieldErrorIf(values.name.trim() === '', 'team-name', t('team.form.name.missing')),
      ...fieldErrorIf(
        leads.length === 0 || leads.length > LEADS_MAX,
        'leads',
        t('team.form.leads.missing', { max: LEADS_MAX }),
      ),
      ...fieldErrorIf(
        settings.team === '' && values.archive === undefined,
        'archive',
        t('archive.field.missing'),
      ),
    ];
    setProblems(found);
    const done = found.length === 0 ? await propose.run({ ...values, leads }) : undefined;
    if (done !== undefined) onDone(done.height);
  };
  if (isEmpty) return <EmptyState {...titleAndText('team.form.nobody')} />;
  return (
    <Form onSubmit={submit} problems={problems}>
      <TextField
        name="team-name"
        label={t('team.form.name')}
        hint={t('team.form.name.hint')}
        lengthMax={120}
        value={values.name}
        onInput={(name) => set({ name })}
      />
      {hasKey ? null : (
        <RadiosField
          name="scope"
          label={t('team.scope')}
          hint={t('team.form.scope.hint')}
          value={values.scope}
          onChange={(scope) => set({ scope })}
          choices={(['full', 'summary'] as const).map((value) => ({
            value,
            label: t(`team.scope.${value}`),
          }))}
        />
      )}
      {candidates.length <= CANDIDATES_SHOWN_MAX ? null : (
        <TextField
          name="search"
          label={t('team.form.search')}
          hint={t('team.form.search.hint', { max: CANDIDATES_SHOWN_MAX })}
          lengthMax={120}
          value={search}
          onInput={setSearch}
        />
      )}
      <CheckboxesField
        name="leads"
        label={t('team.leads')}
        hint={t(hasKey ? 'team.form.leads.members' : 'team.form.leads.hint')}
        values={leads}
        onChange={(chosen) => set({ leads: chosen })}
        choices={candidates
          .filter((one) => matches.includes(one) || leads.includes(one.id))
          .map(({ id, name }) => ({
            value: id,
            label: t('team.form.candidate', { name, number: shortId(id) }),
          }))}
      />
      {finder('leads', ({ id }) => set({ leads: [...new Set([...leads, id])] }))}
      {settings.team === '' ? null : (
        <Successor {...view} values={values} onChange={(successor) => set({ successor })} />
      )}
      <ArchiveField team={settings.team} value={values.archive} onChange={(archive) => set({ archive })} />
      <ActionStatus of={propose} working={t('design.commit.waiting')} />
      <SubmitRow label={t('team.form.action')} isBusy={propose.isRunning} />
    </Form>
  );
}

function Successor(
  props: Pick<OutputOf<'team.getTeamSettings'>, 'teams' | 'named'> & {
    values: TeamSettings;
    onChange: (team: string) => void;
  },
) {
  const { named, values } = props;
  const { teams, field } = useNetworkTeams(props.teams, values.successor);
  const others = teams.filter(
    ({ id, scope }) => scope === 'full' && id !== values.team && id !== named[0]?.id,
  );
  return (
    <>
      {field}
      <TeamField
        teams={[...named, ...others]}
        label={t('team.successor')}
        hint={t('team.form.successor.hint')}
        emptyLabel={t('keys.none')}
        value={values.successor}
        onChange={props.onChange}
      />
    </>
  );
}
