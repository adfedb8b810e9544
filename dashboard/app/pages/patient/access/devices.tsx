import { Link, Panel } from '../../../design/index.ts';
import { t } from '../../../i18n/translate.ts';
import { patientBase } from '../../../router/profile-paths.ts';
import { useCall } from '../../../state/use-call.ts';
import { deviceName } from '../device-name.ts';
import { textFor } from '../ward-text.ts';
import { AccessRow, AskFirst, type SectionProps } from './access-row.tsx';
import { minuteText } from '../../../i18n/format.ts';

/** The devices that can add to the record. Programs are members of a team, and are listed there. */
export function Devices({ ward, list: { devices }, onDone }: SectionProps) {
  const state = useCall('patient.listDeviceReadings', { patient: ward }, devices.length > 0);
  const readings = state.kind === 'ready' ? state.value : [];
  if (devices.length === 0) return null;
  const manage = <Link to={`${patientBase(ward)}/devices`}>{t('access.devices.manage')}</Link>;
  return (
    <Panel title={t('patient.devices.title')} icon="device" actions={manage}>
      <ul class="lines">
        {devices.map(({ id, whoCanEnd }) => {
          const reading = readings.find(({ device }) => device === id);
          const name = deviceName(id, reading?.sources);
          const end = (
            <AskFirst
              action={t('patient.devices.revoke')}
              name={name}
              title={t('patient.devices.revoke.title', { name })}
              call="patient.revokeDevice"
              input={{ device: id }}
              onDone={onDone}
            >
              {reading?.sentMs ? (
                <p>{t('patient.devices.sent', { time: minuteText(reading.sentMs) })}</p>
              ) : null}
              <p>{textFor(ward, 'patient.devices.revoke.does')}</p>
            </AskFirst>
          );
          return (
            <AccessRow
              key={id}
              name={name}
              facts={textFor(ward, 'patient.devices.lead')}
              whoCanEnd={whoCanEnd}
              end={end}
            />
          );
        })}
      </ul>
    </Panel>
  );
}
