import { Table, Time } from '../../design/index.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t } from '../../i18n/translate.ts';
import { transactionKindText } from '../common/transaction-kind-text.ts';
import { ActorName } from './actor-name.tsx';

type Entry = OutputOf<'administrator.person'>['history'][number];

/** What was decided about a person or by her, newest first. */
export function DecisionHistory({ history }: { history: readonly Entry[] }) {
  if (history.length === 0) return <p class="soft">{t('administrator.history.none')}</p>;
  return (
    <Table
      caption={t('administrator.history.title')}
      isCaptionHidden
      pageSize={10}
      rows={history}
      keyOf={({ transaction }) => transaction}
      columns={[
        {
          id: 'what',
          label: t('administrator.history.what'),
          isHead: true,
          cell: ({ kind }) => transactionKindText(kind),
        },
        {
          id: 'by',
          label: t('administrator.history.by'),
          cell: ({ by }) => <ActorName {...by} />,
        },
        { id: 'when', label: t('administrator.history.when'), cell: ({ timeMs }) => <Time atMs={timeMs} /> },
      ]}
    />
  );
}
