import '../record/record.css';
import { Button, CommitNotice, Link, Literal, PageLayout, Panel, Tag } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import { usePageNavigate } from '../../router/use-page-navigate.ts';
import { patientBase } from '../../router/profile-paths.ts';
import type { PageProps } from '../../router/route.ts';
import { lastPerson } from '../../state/session.ts';
import { useCall } from '../../state/use-call.ts';
import { useConfirmation } from '../../state/use-confirmation.ts';
import type { DependantRow } from '../../worker/patient/guardians.ts';
import { CallResult } from '../common/call-result.tsx';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import { guardianshipEndText, GuardianshipTag, RenewalTag } from '../common/guardianship-tag.tsx';
import { personNameText } from '../common/name-text.ts';

/** Lists the user's own profile and the profiles of the user's wards. */
export function Page({ parameters: { patient: current = '' } }: PageProps) {
  const navigate = usePageNavigate();
  const state = useCall('patient.listGuardians', undefined);
  const { asked, ask, height, ...answer } = useConfirmation<DependantRow>(state.reload);
  const ownName = lastPerson.value?.name ?? '';
  return (
    <PageLayout title={t('profile.switch')} lead={t('ties.guardian.lead')}>
      <CommitNotice height={height} />
      <Panel title={t('profile.mine')} icon="account">
        <ul class="lines">
          <li>
            <span class="line-title">
              <Literal>{ownName}</Literal>
            </span>
            <span class="actions">
              <Switch ward="" name={ownName} current={current} />
            </span>
          </li>
        </ul>
      </Panel>
      <CallResult state={state}>
        {({ wards }) => (
          <Panel title={t('ties.guardian.wards')} icon="people">
            <ul class="lines">
              {wards.map((row) => (
                <Ward key={row.patient} row={row} current={current} onResign={() => ask(row)} />
              ))}
            </ul>
            <p class="soft">
              {t(wards.length === 0 ? 'ties.guardian.wards.none' : 'ties.guardian.wards.text')}
            </p>
          </Panel>
        )}
      </CallResult>
      {asked === undefined ? null : (
        <ConfirmDialog
          title={t('ties.guardian.lay-down.title', {
            name: personNameText(asked.patientName, asked.patient),
          })}
          call="patient.resignAsGuardian"
          input={{ patient: asked.patient }}
          action={t('ties.guardian.lay-down.action')}
          {...answer}
          onDone={(done) =>
            asked.patient === current ? navigate('/patient/profiles', 'replace') : answer.onDone(done)
          }
        >
          <p>{t('ties.guardian.lay-down.text')}</p>
        </ConfirmDialog>
      )}
    </PageLayout>
  );
}

function Switch({ ward, name, current }: { ward: string; name: string; current: string }) {
  return ward === current ? (
    <Tag tone="good">{t('profile.current')}</Tag>
  ) : (
    <Link to={patientBase(ward)} kind="primary" label={`${t('profile.open')}: ${name}`}>
      {t('profile.open')}
    </Link>
  );
}

function Ward({ row, current, onResign }: { row: DependantRow; current: string; onResign: () => void }) {
  const { patient, state, hasKeys } = row;
  const name = personNameText(row.patientName, patient);
  return (
    <li>
      <span class="line-title">
        <Literal>{name}</Literal>
      </span>
      <span class="line-facts">
        <GuardianshipTag state={state} fromMs={row.fromMs} />
        {state === 'ended' ? null : <span>{guardianshipEndText(row.untilMs)}</span>}
        <RenewalTag {...row} />
      </span>
      {(state === 'active' || state === 'waiting') && !hasKeys ? <p>{t('ties.guardian.ward.keys')}</p> : null}
      {state === 'ended' || state === 'over' ? null : (
        <span class="actions">
          {state === 'active' && hasKeys ? <Switch ward={patient} name={name} current={current} /> : null}
          <Button kind="secondary" label={`${t('ties.guardian.lay-down')}: ${name}`} onClick={onResign}>
            {t('ties.guardian.lay-down')}
          </Button>
          {state === 'active' && !hasKeys ? (
            <Link to={`${patientBase(patient)}/sharing`}>{t('ward.access.link')}</Link>
          ) : null}
        </span>
      )}
    </li>
  );
}
