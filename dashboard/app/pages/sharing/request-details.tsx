import { Literal, Notice, type SummaryRow } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import { t } from '../../i18n/translate.ts';
import type { Study } from '#client/clinical';
import { listText } from '../../i18n/locale.ts';

const STATUSES = ['open', 'refused', 'granted'] as const;

/** Keeps a request's message visible while the patient or a doctor answers it. */
export function RequestMessage({ id }: { id: string }) {
  const request = useCall('patient.getPatientRequest', { id });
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

/** The summary row that names a study, if there is one. */
export const studyRow = (study: Study | null): SummaryRow[] =>
  study === null
    ? []
    : [
        {
          label: t('sharing.study'),
          value: <Literal>{listText([study.title, `(${study.protocol})`], ' ').trim()}</Literal>,
        },
      ];
