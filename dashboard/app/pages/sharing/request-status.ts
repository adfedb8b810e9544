import { t } from '../../i18n/translate.ts';

const STATUSES = ['open', 'refused', 'granted'] as const;

export function requestStatusText(status: string): string {
  const known = STATUSES.find((each) => each === status);
  return known === undefined ? status : t(`sharing.request.status.${known}`);
}
