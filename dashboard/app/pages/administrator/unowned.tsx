import { EmptyState, Link, Literal, PageLayout, Panel, Table } from '../../design/index.ts';
import { numberText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { useCall } from '../../state/use-call.ts';
import type { UnownedRow } from '../../worker/administrator/unowned.ts';
import { CallResult } from '../common/call-result.tsx';
import { shortId } from '../common/person-name.tsx';
import { useLimit } from '../common/show-more.tsx';

/** The patients whose results or messages reach no clinician, grouped by what would repair that. */
export function Page() {
  const state = useCall('administrator.listUnowned', undefined);
  return (
    <PageLayout title={t('administrator.unowned.title')} lead={t('administrator.unowned.lead')}>
      <CallResult state={state} what={t('administrator.reading')}>
        {(rows) =>
          rows.length === 0 ? (
            <EmptyState title={t('administrator.unowned.none')} />
          ) : (
            Array.from(
              Map.groupBy(rows, ({ reason }) => reason),
              ([reason, group]) => <Group key={reason} reason={reason} rows={group} />,
            )
          )
        }
      </CallResult>
    </PageLayout>
  );
}

function Group({ reason, rows }: { reason: UnownedRow['reason']; rows: UnownedRow[] }) {
  const [limit, more] = useLimit();
  const shown = rows.slice(0, limit);
  const names = useCall('administrator.listNames', { ids: shown.map(({ id }) => id) });
  const nameOf = (id: string): string => (names.kind === 'ready' && names.value[id]) || shortId(id);
  const title = t(`administrator.unowned.${reason}`, { number: numberText(rows.length) });
  return (
    <Panel title={title}>
      <p>{t(`administrator.unowned.${reason}.text`)}</p>
      <Table
        caption={title}
        isCaptionHidden
        rows={shown}
        keyOf={({ id }) => id}
        columns={[
          {
            label: t('auditor.column.patient'),
            isHead: true,
            cell: ({ id }) => (
              <Link to={`/administrator/people/${id}`}>
                <Literal>{nameOf(id)}</Literal>
              </Link>
            ),
          },
          {
            label: t('administrator.unowned.action'),
            cell: ({ id }) => (
              <Link to={`/administrator/people/${id}/assign`}>{t('administrator.assign.title')}</Link>
            ),
          },
        ]}
      />
      {more(rows.length - shown.length)}
    </Panel>
  );
}
