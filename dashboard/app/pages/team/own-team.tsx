import { signal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { EmptyState, Literal, SelectField } from '../../design/index.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import type { OwnTeamRow } from '../../worker/team/teams.ts';
import { CallResult } from '../common/call-result.tsx';
import { LoadFailure } from '../common/load-failure.tsx';

const chosen = signal('');

export const chooseTeam = (id: string): void => void (chosen.value = id);

/**
 * Shows a page for one of the user's teams, and remembers the selected team across pages. Opening it also
 * repairs the teams' keys.
 */
export function OwnTeam({
  children,
}: {
  children: (team: string, reload: () => void, row: OwnTeamRow) => ComponentChildren;
}) {
  const state = useCall('team.listOwnTeams', undefined);
  return (
    <CallResult state={state}>
      {(teams) => {
        const team = teams.find(({ id }) => id === chosen.value) ?? teams[0];
        if (team === undefined) return <EmptyState {...titleAndText('team.none')} />;
        return (
          <>
            <KeyRenewal />
            {teams.length === 1 ? (
              <h2>
                <Literal>{team.name}</Literal>
              </h2>
            ) : (
              <SelectField
                name="own-team"
                label={t('team.name')}
                value={team.id}
                onChange={chooseTeam}
                options={teams.map(({ id, name }) => ({ value: id, label: name, isLiteral: true }))}
              />
            )}
            <div class="stack" key={team.id}>
              {children(team.id, state.reload, team)}
            </div>
          </>
        );
      }}
    </CallResult>
  );
}

export function KeyRenewal() {
  const renewal = useCall('team.renewKeys', undefined);
  return renewal.kind === 'failed' ? <LoadFailure of={renewal} /> : null;
}
