import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';

/**
 * Warns that a team's own entries go with its access, unless it is known to have an archive.
 * @param props.teams an empty id stands for the user's own teams
 * @param props.kept what to say instead, if they all have one
 */
export function OwnEntries({ teams, lost, kept }: { teams: string[]; lost?: string; kept?: string }) {
  const state = useCall('team.areArchived', { teams: [...new Set(teams)] });
  const text = state.kind === 'ready' && state.value ? kept : (lost ?? t('team.own-entries.lost'));
  return text === undefined ? null : <p>{text}</p>;
}
