import { List, ListRow, Literal, Panel } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import { LoadFailure } from '../common/load-failure.tsx';
import { patientNameText } from '../common/name-text.ts';

/** The doctor's monitored patients who have said neither yes nor no to alert emails. It loads even while hidden. */
export function UnaskedPatientsPanel({ isShown }: { readonly isShown: boolean }) {
  const state = useCall('doctor.listUnasked', undefined);
  if (!isShown) return null;
  if (state.kind === 'failed') return <LoadFailure of={state} />;
  if (state.kind === 'loading' || state.value.total === 0) return null;
  const { patients, total } = state.value;
  return (
    <Panel title={t('urgent.unasked.title')} icon="device">
      <p>{t('urgent.unasked.text')}</p>
      <List>
        {patients.map(({ id, person }) => (
          <ListRow
            key={id}
            title={<Literal>{patientNameText(person, id)}</Literal>}
            to={`/doctor/patients/${id}/devices`}
          />
        ))}
      </List>
      {total === patients.length ? null : (
        <p class="soft">{t('urgent.unchecked.others', { patients: total - patients.length })}</p>
      )}
    </Panel>
  );
}
