import { Literal, Panel, Tag } from '../../../design/index.ts';
import { dateText } from '../../../i18n/format.ts';
import { listText } from '../../../i18n/locale.ts';
import { t } from '../../../i18n/translate.ts';
import { personNameText } from '../../common/name-text.ts';
import { textFor } from '../ward-text.ts';
import {
  AccessRow,
  AskFirst,
  EndAccess,
  ReadsTag,
  type AccessView,
  type SectionProps,
} from './access-row.tsx';

/** The doctors in charge, and those who cover for them. A team's doctors are listed with their team. */
export function Doctors(section: SectionProps) {
  const { ward, list } = section;
  const isEmpty = list.doctors.length + list.covers.length === 0;
  if (isEmpty && list.teams.length > 0) return null;
  return (
    <Panel title={t('access.doctors')} icon="condition">
      {isEmpty ? (
        <p class="soft">{textFor(ward, 'access.doctors.none')}</p>
      ) : (
        <ul class="lines">
          {list.doctors.map((row) => (
            <Doctor key={row.id} {...section} row={row} />
          ))}
          {list.covers.map((row) => (
            <Cover key={`cover ${row.id}`} {...section} row={row} />
          ))}
        </ul>
      )}
    </Panel>
  );
}

function Doctor({ row, ...section }: SectionProps & { row: AccessView['doctors'][number] }) {
  const { ward, onDone } = section;
  const { id, status, obstacle } = row;
  const name = personNameText(row.name, id);
  const isProposed = status === 'proposed';
  const accept = (isProposed || obstacle === 'no-keys') && row.whoCanEnd === 'caller' && (
    <AskFirst
      action={t(isProposed ? 'patient.doctors.accept' : 'patient.doctors.again')}
      name={name}
      title={textFor(ward, isProposed ? 'patient.doctors.accept.title' : 'patient.doctors.again.title', {
        name,
      })}
      kind="primary"
      call="patient.acceptDoctor"
      input={{ doctor: id, patient: ward }}
      onDone={onDone}
    >
      <p>{textFor(ward, 'patient.doctors.accept.does')}</p>
    </AskFirst>
  );
  const end =
    status === 'active' ? (
      <EndAccess {...section} kind="doctor" row={row} name={name} action={t('patient.doctors.end')}>
        <p>{t('access.end.doctor')}</p>
      </EndAccess>
    ) : (
      <AskFirst
        action={t('patient.doctors.decline')}
        name={name}
        call="patient.endAccess"
        input={{ patient: ward, kind: 'doctor', id }}
        onDone={onDone}
      >
        <p>{t('access.decline.text')}</p>
      </AskFirst>
    );
  const tag =
    status === 'active' ? (
      <ReadsTag {...row} />
    ) : (
      <Tag tone="wait">{textFor(ward, `patient.doctors.${status}`)}</Tag>
    );
  return (
    <AccessRow
      name={name}
      status={tag}
      needsAttention={accept !== false}
      facts={<Literal>{row.home}</Literal>}
      whoCanEnd={row.whoCanEnd}
      actions={accept}
      end={end}
    >
      <p>{textFor(ward, 'access.doctors.text')}</p>
    </AccessRow>
  );
}

function Cover({ row, ...section }: SectionProps & { row: AccessView['covers'][number] }) {
  const name = personNameText(row.name, row.id);
  const namers = listText(row.namedBy.map((one) => personNameText(one.name, one.id)));
  const facts = (
    <>
      <Literal>{row.home}</Literal>
      <span>{t('access.cover.until', { date: dateText(row.untilMs) })}</span>
      {namers === '' ? null : <span>{t('access.cover.by', { name: namers })}</span>}
    </>
  );
  const end = <EndAccess {...section} kind="cover" row={row} name={name} action={t('team.end-cover')} />;
  return (
    <AccessRow name={name} status={<ReadsTag {...row} />} facts={facts} whoCanEnd={row.whoCanEnd} end={end} />
  );
}
