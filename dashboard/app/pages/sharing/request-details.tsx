import { Literal, Notice, type SummaryRow } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import { t } from '../../i18n/translate.ts';
import type { Study } from '#client/clinical';
import { listText } from '../../i18n/locale.ts';

const STATUSES = ['open', 'refused', 'granted'] as const;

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

export function requestStatusText(status: string): string {
  const known = STATUSES.find((each) => each === status);
  return known === undefined ? status : t(`sharing.request.status.${known}`);
}

/** The row of a summary that names a study; none without one. */
export const studyRow = (study: Study | null): SummaryRow[] =>
  study === null
    ? []
    : [
        {
          label: t('sharing.study'),
          value: <Literal>{listText([study.title, `(${study.protocol})`], ' ').trim()}</Literal>,
        },
      ];
