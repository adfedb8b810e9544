import { useState } from 'preact/hooks';
import { Button, Literal, Notice, Panel } from '../../../design/index.ts';
import { listText } from '../../../i18n/locale.ts';
import { t } from '../../../i18n/translate.ts';
import { usePageNavigate } from '../../../router/use-page-navigate.ts';
import { useAction } from '../../../state/use-action.ts';
import { useCall } from '../../../state/use-call.ts';
import type { GuardianRow } from '../../../worker/patient/guardians.ts';
import { ActionStatus } from '../../common/action-status.tsx';
import { DecisionButton, DecisionQuestion, type Proposal } from '../../common/decision.tsx';
import { guardianshipEndText, GuardianshipTag, RenewalTag } from '../../common/guardianship-tag.tsx';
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
import { useWardName } from './use-ward-name.ts';

export function Guardians(section: SectionProps) {
  const { ward, list } = section;
  return (
    <>
      {list.guardians.length === 0 ? null : (
        <Panel title={t('ties.guardian.title')} icon="account">
          <ul class="lines">
            {list.guardians.map((row) => (
              <Guardian key={row.id} {...section} row={row} />
            ))}
          </ul>
        </Panel>
      )}
      {ward === '' ? <OutdatedKeys key={list.guardians.length} /> : null}
    </>
  );
}

function Guardian({ row, ...section }: SectionProps & { row: AccessView['guardians'][number] }) {
  const { ward, onDone } = section;
  const navigate = usePageNavigate();
  const [proposal, setProposal] = useState<Proposal>();
  const { state, obstacle, isReader } = row;
  const name = personNameText(row.name, row.id);
  const lacksKeys = state === 'waiting' || obstacle === 'no-keys';
  const decide = (act: 'accept-guardian' | 'accept-renewal' | 'end-guardian') => (
    <DecisionButton
      decision={{ act, person: row.patient, guardian: row.id }}
      name={name}
      onAsk={setProposal}
    />
  );
  const wardName = useWardName(isReader ? ward : '');
  const isRenewed = row.renewal?.state === 'confirmed';
  const actions =
    ward === '' && (lacksKeys || isRenewed) && decide(lacksKeys ? 'accept-guardian' : 'accept-renewal');
  const end = isReader ? (
    <AskFirst
      action={t('ties.guardian.lay-down')}
      name={name}
      title={t('ties.guardian.lay-down.title', { name: wardName })}
      call="patient.resignAsGuardian"
      input={{ patient: ward }}
      onDone={() => navigate('/patient/profiles', 'replace')}
    >
      <p>{t('ties.guardian.lay-down.text')}</p>
    </AskFirst>
  ) : state === 'active' ? (
    <EndAccess {...section} kind="guardian" row={row} name={name} action={t('alerts.end-guardian.action')} />
  ) : (
    decide('end-guardian')
  );
  const facts = (
    <>
      <Literal>{row.home}</Literal>
      <span>{guardianshipEndText(row.untilMs)}</span>
      <RenewalTag {...row} />
    </>
  );
  return (
    <AccessRow
      name={name}
      status={
        state === 'active' ? <ReadsTag {...row} /> : <GuardianshipTag state={state} fromMs={row.fromMs} />
      }
      needsAttention={state !== 'active' || actions !== false}
      facts={facts}
      whoCanEnd={row.whoCanEnd}
      actions={actions}
      end={end}
    >
      <p>{textFor(ward, 'access.guardians.text')}</p>
      {row.name === '' ? <p class="soft">{t('access.guardians.unnamed')}</p> : null}
      {lacksKeys && ward === '' ? <p>{t('ties.guardian.keys.none')}</p> : null}
      {proposal === undefined ? null : (
        <DecisionQuestion proposal={proposal} onClose={() => setProposal(undefined)} onDone={onDone} />
      )}
    </AccessRow>
  );
}

/** Whether a guardian who was given the keys lacks the latest ones, or a former guardian still has them. */
const needsRenewal = ({ state, keys }: GuardianRow): boolean =>
  state === 'active' ? keys === 'older' : (state === 'ended' || state === 'over') && keys === 'newest';

function OutdatedKeys() {
  const state = useCall('patient.listGuardians', undefined);
  const renew = useAction('patient.renewKeys');
  const rows = state.kind === 'ready' ? state.value.guardians.filter(needsRenewal) : [];
  return rows.length === 0 ? null : (
    <Notice tone="wait" title={t('ties.guardian.seal')}>
      {rows.map(({ guardian, guardianName, state: phase }) => (
        <p key={guardian}>
          {listText(
            [
              personNameText(guardianName, guardian),
              t(`ties.guardian.keys.${phase === 'active' ? 'older' : 'left'}`),
            ],
            ': ',
          )}
        </p>
      ))}
      <p>{t('ties.guardian.seal.text')}</p>
      <ActionStatus of={renew} working={t('design.commit.waiting')} />
      <div class="actions">
        <Button isBusy={renew.isRunning} onClick={() => void renew.run(undefined).then(state.reload)}>
          {t('ties.guardian.seal')}
        </Button>
      </div>
    </Notice>
  );
}
