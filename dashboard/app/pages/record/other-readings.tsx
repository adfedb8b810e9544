import { Notice } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';

/** Says how many further readings of a device go with an entry, because they share a record with its readings. */
export function OtherReadings({ count }: { count: number }) {
  return count === 0 ? null : <Notice tone="wait" text={t('entry.other-readings', { count })} />;
}
