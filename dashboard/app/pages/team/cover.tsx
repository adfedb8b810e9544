import { useState } from 'preact/hooks';
import { Button, List, ListRow, Literal, Panel, SelectField } from '../../design/index.ts';
import { dateText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import { CallResult } from '../common/call-result.tsx';
import { personNameText } from '../common/name-text.ts';
import { ConfirmButton } from './confirm-button.tsx';

const DAY_MS = 86_400_000;
/** The ledger allows 92 days. */
const LENGTHS_DAYS = ['7', '14', '30', '90'] as const;

/** The chart's list of covering doctors, where the patient's own doctors name one. */
export function CoverPanel({ patient }: { patient: string }) {
  const state = useCall('team.cover', { patient });
  const [isNaming, setNaming] = useState(false);
  const onDone = (): void => {
    setNaming(false);
    state.reload();
  };
  return (
    <CallResult state={state}>
      {({ rows, canName }) =>
        rows.length === 0 && !canName ? null : (
          <Panel title={t('team.cover')}>
            {rows.length === 0 ? (
              <p class="soft">{t('team.cover.none')}</p>
            ) : (
              <List>
                {rows.map(({ id, by, name, untilMs, canEnd }) => (
                  <ListRow
                    key={`${id}/${by}`}
                    title={<Literal>{personNameText(name, id)}</Literal>}
                    detail={t('team.cover.until', { date: dateText(untilMs) })}
                    action={
                      canEnd ? (
                        <ConfirmButton
                          action="end-cover"
                          subject={{ id, name }}
                          call="team.end-cover"
                          input={{ patient, doctor: id }}
                          onDone={onDone}
                        />
                      ) : null
                    }
                  />
                ))}
              </List>
            )}
            {!canName ? null : isNaming ? (
              <NameCover patient={patient} onDone={onDone} />
            ) : (
              <div class="actions">
                <Button kind="secondary" onClick={() => setNaming(true)}>
                  {t('team.cover.add')}
                </Button>
              </div>
            )}
          </Panel>
        )
      }
    </CallResult>
  );
}

function NameCover({ patient, onDone }: { patient: string; onDone: () => void }) {
  const state = useCall('doctor.recipients', undefined);
  const [chosen, setChosen] = useState('');
  const [days, setDays] = useState<(typeof LENGTHS_DAYS)[number]>('14');
  return (
    <CallResult state={state}>
      {(all) => {
        const doctors = all.filter(({ role }) => role === 'doctor');
        const doctor = doctors.find(({ id }) => id === chosen);
        return (
          <>
            <SelectField
              name="cover"
              label={t('team.cover.doctor')}
              value={chosen}
              onChange={setChosen}
              options={[
                { value: '', label: t('team.cover.choose') },
                ...doctors.map(({ id, name, home }) => ({
                  value: id,
                  label: listText([personNameText(name, id), home]),
                })),
              ]}
            />
            <SelectField
              name="days"
              label={t('team.cover.length')}
              value={days}
              onChange={setDays}
              options={LENGTHS_DAYS.map((value) => ({
                value,
                label: t('team.cover.until', { date: dateText(Date.now() + Number(value) * DAY_MS) }),
              }))}
            />
            {doctor === undefined ? null : (
              <div class="actions">
                <ConfirmButton
                  action="name-cover"
                  subject={doctor}
                  call="team.name-cover"
                  input={{ patient, doctor: chosen, untilMs: Date.now() + Number(days) * DAY_MS }}
                  onDone={onDone}
                />
              </div>
            )}
          </>
        );
      }}
    </CallResult>
  );
}
