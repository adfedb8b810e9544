import { Literal, Notice } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import { t } from '../../i18n/translate.ts';

/** What was asked for stays in sight while it is answered, by a patient or her doctor. */
export function RequestMessage({ id }: { id: string }) {
  const request = useCall('patient.request', { id });
  if (request.kind !== 'ready' || request.value.message === '') return null;
  return (
    <Notice title={t('sharing.request.asked')}>
      <p class="said">
        <Literal>{request.value.message}</Literal>
      </p>
    </Notice>
  );
}
