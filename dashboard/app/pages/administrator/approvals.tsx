import { EmptyState, Link, PageLayout, Table, Tag, Time } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';
import { roleText } from './status-tag.tsx';
import { ActorName } from './actor-name.tsx';
import { useLimit } from '../common/show-more.tsx';

type Applicant = OutputOf<'administrator.listApplications'>['people'][number];

/** The pending applications at the administrator's institution. */
export function Page() {
  const [limit, more] = useLimit();
  const queue = useCall('administrator.listApplications', { limit });
  return (
    <PageLayout isWide title={t('administrator.approvals.title')} lead={t('administrator.approvals.lead')}>
      <CallResult state={queue} what={t('administrator.reading')}>
        {({ people, more: others }) =>
          people.length === 0 ? (
            <EmptyState {...titleAndText('administrator.approvals.empty')} />
          ) : (
            <>
              <Queue people={people} />
              {more(others)}
            </>
          )
        }
      </CallResult>
    </PageLayout>
  );
}

export function Queue({ people }: { people: readonly Applicant[] }) {
  return (
    <Table
      caption={t('administrator.approvals.title')}
      isCaptionHidden
      rows={people}
      keyOf={({ id }) => id}
      columns={[
        {
          label: t('administrator.column.name'),
          isHead: true,
          cell: (one) => (
            <Link to={`/administrator/approvals/${one.id}`}>
              <ActorName {...one} />
            </Link>
          ),
        },
        { label: t('administrator.column.role'), cell: ({ role }) => roleText(role) },
        {
          label: t('administrator.column.applied'),
          sort: ({ registeredAtMs }) => registeredAtMs,
          cell: ({ registeredAtMs }) => <Time atMs={registeredAtMs} />,
        },
        {
          label: t('administrator.column.voices'),
          cell: ({ approvals, needed }) => t('administrator.voices', { count: approvals, needed }),
        },
        {
          label: t('administrator.column.next'),
          cell: ({ isDecidedByMe }) =>
            isDecidedByMe ? (
              <Tag>{t('administrator.approvals.other')}</Tag>
            ) : (
              <Tag tone="busy">{t('administrator.approvals.yours')}</Tag>
            ),
        },
      ]}
    />
  );
}
