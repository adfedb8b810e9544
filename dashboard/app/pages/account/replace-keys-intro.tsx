import { Failure, Loading, Notice, Page as Frame, Panel } from '../../design/index.ts';
import { session } from '../../state/session.ts';
import { useAction } from '../../state/use-action.ts';
import { useCall } from '../../state/use-call.ts';
import { t } from '../../i18n/translate.ts';
import { Ready } from '../common/call-result.tsx';
import { AccessReview } from './access-review.tsx';
import { useWraps } from './use-credentials.ts';
import { Confirm } from './reauthenticate.tsx';
import { beginReplacement } from './pending-replacement.ts';

/** What a replacement of keys changes, and the confirmation that starts it. */
export function Page() {
  const now = session.value;
  const status = useCall('account.replacement-status', undefined);
  if (now.kind !== 'signed-in') return null;
  const { role, state } = now.person;
  return (
    <Frame title={t('account.keys.title')} lead={t('keys.lead')}>
      <Ready state={status}>
        {({ obstacle, shares }) =>
          obstacle === null ? (
            <>
              <Panel title={t('keys.effects')}>
                <ul class="numbered">
                  <li>{t('keys.effects.credentials')}</li>
                  <li>{t('keys.effects.kept')}</li>
                  <li>{t('keys.effects.lost')}</li>
                  {role === 'administrator' ? <li>{t('keys.effects.applications')}</li> : null}
                </ul>
                {shares === 0 ? null : (
                  <Notice tone="wait" title={t('keys.shares', { count: shares })}>
                    <p>{t('keys.shares.text')}</p>
                  </Notice>
                )}
              </Panel>
              <Start />
            </>
          ) : (
            <Notice tone="wait">
              <p>{t(`keys.obstacle.${obstacle}`)}</p>
            </Notice>
          )
        }
      </Ready>
      {role === 'patient' && state === 'active' ? <AccessReview /> : null}
    </Frame>
  );
}

function Start() {
  const { name } = useWraps();
  const begin = useAction('account.begin-replacement');
  const start = async (): Promise<void> => {
    const replacement = await begin.run(undefined);
    if (replacement !== undefined) beginReplacement({ ...replacement, isByCode: false });
  };
  return (
    <Panel title={t('keys.start')}>
      <Confirm name={name} why={t('keys.start.why')} onConfirmed={() => void start()} />
      {begin.isRunning ? <Loading /> : null}
      <Failure error={begin.error} />
    </Panel>
  );
}
