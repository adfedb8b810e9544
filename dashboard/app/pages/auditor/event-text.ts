import { t } from '../../i18n/translate.ts';
import type { EventPage } from '../../worker/auditor/events.ts';
import { transactionKindText } from '../common/transaction-kind-text.ts';

type Described = Pick<EventPage['rows'][number], 'kind' | 'code' | 'isView' | 'isRecall'>;

const ACTIONS = ['open', 'search', 'export', 'print'] as const;

/** An event in words. A report of access says which act it reports. */
export function eventText({ kind, code, isView, isRecall }: Described): string {
  if (isView || isRecall) return t(isView ? 'auditor.access.view' : 'auditor.access.recall');
  const action = ACTIONS.find((one) => kind === 'access.report' && one === code);
  return action === undefined ? transactionKindText(kind) : t(`auditor.access.${action}`);
}
