import { Tag } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import type { AlertView } from '../../worker/alerts/alert-view.ts';

/** Says that an urgent value no longer stands. */
export const ChangedTag = ({ alert: { isCorrected, isWithdrawn } }: { alert: AlertView }) =>
  isCorrected ? <Tag>{t(isWithdrawn ? 'urgent.withdrawn' : 'urgent.corrected')}</Tag> : null;
