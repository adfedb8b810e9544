import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { ErrorMessage, Loading, SelectField } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import type { CallError } from '../../worker/rpc/call-error.ts';
import { call } from '../../worker/rpc/call.ts';
import type { TeamChoices } from '../../worker/team/team-choices.ts';

/**
 * The teams that a form offers. In a large network, `field` asks for an institution first.
 * @param chosen stays on the list, also if it comes from a restored draft
 */
export function useNetworkTeams(
  { teams: listed, institutions }: TeamChoices,
  chosen: string,
): Pick<TeamChoices, 'teams'> & { field: ComponentChildren } {
  const [institution, setInstitution] = useState('');
  const [teams, setTeams] = useState(listed);
  const [status, setStatus] = useState<CallError | 'loading'>();
  const [attempt, setAttempt] = useState(0);
  const isMissing = chosen !== '' && !teams.some(({ id }) => id === chosen);
  useEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;
    const isNeeded = institutions.length > 0 && (institution !== '' || isMissing);
    setStatus(isNeeded ? 'loading' : undefined);
    if (isNeeded)
      call('team.listAllTeams', { institution, chosen }, { signal })
        .then((found) => signal.aborted || setTeams(found.teams))
        .then(
          () => signal.aborted || setStatus(undefined),
          (error: CallError) => signal.aborted || setStatus(error),
        );
    return () => controller.abort();
  }, [institution, isMissing, attempt]);
  if (institutions.length === 0) return { teams: listed, field: null };
  const options = institutions.map(({ id, name }) => ({ value: id, label: name, isLiteral: true }));
  const field = (
    <>
      <SelectField
        name="team-institution"
        label={t('people.institution')}
        value={institution}
        onChange={setInstitution}
        options={[{ value: '', label: t('team.choose') }, ...options]}
      />
      {status === 'loading' ? (
        <Loading />
      ) : (
        <ErrorMessage error={status} onRetry={() => setAttempt(attempt + 1)} />
      )}
    </>
  );
  return { teams, field };
}
