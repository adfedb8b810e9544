import { List, ListRow, Literal, Panel } from '../../design/index.ts';
import { currentLocale, listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { useCall, type CallState } from '../../state/use-call.ts';
import type { PhoneRow } from '../../worker/phones.ts';
import { CallResult } from '../common/call-result.tsx';
import { PhoneNumber } from '../../design/phone-number.tsx';

export function PatientDoctors({ patient }: { patient: string }) {
  return <PhoneList state={useCall('phone.listDoctorPhones', { patient })} none={t('phone.doctors.none')} />;
}

export function ApproversPanel() {
  const state = useCall('phone.listApproverPhones', undefined);
  return (
    <Panel title={t('phone.approvers')} icon="people">
      <PhoneList state={state} none={t('phone.approvers.none')} />
    </Panel>
  );
}

function PhoneList({ state, none }: { state: CallState<PhoneRow[]>; none: string }) {
  return (
    <CallResult state={state}>
      {(rows) =>
        rows.length === 0 ? (
          <p>{none}</p>
        ) : (
          <List>
            {rows.map(({ id, name, speciality, home, phone }) => (
              <ListRow
                key={id}
                title={<Literal>{name || home}</Literal>}
                detail={
                  name === '' ? undefined : (
                    <Literal>
                      {listText([currentLocale().speciality(speciality), home].filter(Boolean))}
                    </Literal>
                  )
                }
              >
                {phone === '' ? <span class="soft">{t('phone.none')}</span> : <PhoneNumber phone={phone} />}
              </ListRow>
            ))}
          </List>
        )
      }
    </CallResult>
  );
}
