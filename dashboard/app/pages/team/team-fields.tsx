import { SelectField, TextField } from '../../design/index.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import type { TeamName } from '../../worker/team/teams.ts';

/** Two institutions may each have a "Ward 4", so a team is named with its institution. */
export const teamText = ({ name, home }: TeamName): string => (home === '' ? name : listText([name, home]));

export function TeamField({
  teams,
  label = t('team.name'),
  emptyLabel = t('team.choose'),
  ...field
}: {
  teams: readonly TeamName[];
  label?: string;
  hint?: string;
  emptyLabel?: string;
  value: string;
  onChange: (team: string) => void;
}) {
  const options = teams.map((team) => ({ value: team.id, label: teamText(team), isLiteral: true }));
  return (
    <SelectField
      {...field}
      name="team"
      label={label}
      options={[{ value: '', label: emptyLabel }, ...options]}
    />
  );
}

/** The input for a card. Its text is a secret key, so the browser must not remember it. */
export function CardField(field: { hint: string; value: string; onInput: (card: string) => void }) {
  return <TextField {...field} name="card" label={t('team.card')} autocomplete="off" lengthMax={1000} />;
}
