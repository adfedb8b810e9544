import { useState } from 'preact/hooks';
import { Button, Dialog, Link, Panel } from '../../../design/index.ts';
import { t } from '../../../i18n/translate.ts';
import { patientBase } from '../../../router/profile-paths.ts';
import { accountErasure } from '../../../state/account-erasure.ts';
import { endSession } from '../../../state/end-session.ts';
import { ALERTS_PATH } from '../../../state/tasks.ts';
import { useAction } from '../../../state/use-action.ts';
import { useCall } from '../../../state/use-call.ts';
import { Reauthenticate } from '../../account/reauthenticate.tsx';
import { useCredentials } from '../../account/use-credentials.ts';
import { ActionStatus } from '../../common/action-status.tsx';
import { CallResult } from '../../common/call-result.tsx';
import { textFor } from '../ward-text.ts';
import type { SectionProps } from './access-row.tsx';
import { useWardName } from './use-ward-name.ts';

/**
 * Asks to erase the account and its whole record. Before rules version 8, a patient who has her keys erases it at
 * once.
 */
export function EraseAccount(section: SectionProps) {
  const { ward, list } = section;
  const [isOpen, setOpen] = useState(false);
  // Under rules versions without an objection period, only the patient is offered erasure.
  if (list.erasure === 'not-allowed' || (list.erasure === 'now' && ward !== '')) return null;
  const title = textFor(ward, 'access.erase');
  const close = (): void => setOpen(false);
  return (
    <Panel title={title} icon="warning">
      <p>{t('access.erase.text')}</p>
      <div class="actions">
        {list.erasure === 'requested' ? (
          <Link to={ALERTS_PATH}>{t('ties.guardian.ward.erasure')}</Link>
        ) : (
          <Button kind="danger" onClick={() => setOpen(true)}>
            {title}
          </Button>
        )}
      </div>
      {isOpen ? (
        <Dialog isOpen title={title} onClose={close} closeLabel={t('design.cancel')}>
          <Erasure {...section} onClose={close} />
        </Dialog>
      ) : null}
    </Panel>
  );
}

function Erasure({ ward, list, onDone, onClose }: SectionProps & { onClose: () => void }) {
  const person = list.patient;
  const duplicates = useCall('account.listDuplicates', { person });
  const wardName = useWardName(ward);
  const decide = useAction('account.decide');
  const { name } = useCredentials();
  const [isConfirmed, setConfirmed] = useState(false);
  const erase = async (): Promise<void> => {
    accountErasure.value = 'running';
    const done = await decide.run({ act: 'complete-erasure', person, records: null });
    accountErasure.value = done && 'done';
    if (done) endSession('sign-out');
  };
  const request = async (): Promise<void> => {
    const done = await decide.run({ act: 'request-erasure', person });
    if (done === undefined) return;
    onClose();
    onDone(done);
  };
  return (
    <CallResult state={duplicates}>
      {(all) => {
        const mustWait =
          list.erasure !== 'now' ||
          all.some(({ erasure }) => erasure === 'unrequested' || erasure === 'waiting');
        const stay = all.some(({ erasure }) => erasure === 'impossible');
        const waitText = list.decidesErasureAlone ? 'access.erase.wait.own' : 'access.erase.wait';
        return (
          <>
            {mustWait ? (
              <p>{ward === '' ? t('access.erase.text') : t('ward.access.erase.whose', { name: wardName })}</p>
            ) : null}
            <p>
              <strong>{t(mustWait ? waitText : 'access.erase.now')}</strong>
            </p>
            <p>{t('access.erase.stays')}</p>
            {all.length === 0 ? null : (
              <p>{t(stay ? 'alerts.duplicates.stay' : 'alerts.duplicates.erased', { number: all.length })}</p>
            )}
            <p>
              <Link to={`${patientBase(ward)}/download`}>{t('access.erase.download')}</Link>
            </p>
            <ActionStatus of={decide} working={t('design.commit.waiting')} />
            {mustWait || isConfirmed ? (
              <Button
                kind="danger"
                isBusy={decide.isRunning}
                onClick={() => void (mustWait ? request() : erase())}
              >
                {t(mustWait ? 'alerts.request-erasure.action' : 'alerts.complete-erasure.action')}
              </Button>
            ) : (
              <Reauthenticate
                name={name}
                why={t('access.erase.confirm')}
                onConfirmed={() => setConfirmed(true)}
              />
            )}
          </>
        );
      }}
    </CallResult>
  );
}
