import {
  EmptyState,
  Link,
  Literal,
  Notice,
  PageLayout,
  ProofStatus,
  Table,
  Tag,
  Time,
  type DataTableColumn,
} from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { minuteText } from '../../i18n/format.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { shortId } from '../common/person-name.tsx';
import { CallResult } from '../common/call-result.tsx';
import { actorLabel, ActorName } from '../administrator/actor-name.tsx';

type Activity = OutputOf<'auditor.getReaderActivity'>['people'][number];

/**
 * Summarises recent read activity by person and marks outliers, which are hard to spot among thousands of
 * events.
 */
export function Page() {
  const state = useCall('auditor.getReaderActivity', undefined);
  return (
    <PageLayout isWide title={t('auditor.activity.title')} lead={t('auditor.activity.lead')}>
      <CallResult state={state} what={t('administrator.reading')}>
        {({ people, sinceMs, proof }) =>
          sinceMs === null || people.length === 0 ? (
            <EmptyState
              title={
                sinceMs === null
                  ? t('auditor.activity.empty')
                  : t('auditor.activity.empty.since', { time: minuteText(sinceMs) })
              }
              text={t('auditor.activity.empty.text')}
            />
          ) : (
            <>
              <p role="status">
                {t('auditor.activity.since')} <Time atMs={sinceMs} />
              </p>
              <Table
                caption={t('auditor.activity.title')}
                isCaptionHidden
                rows={people}
                keyOf={({ person }) => person.id}
                columns={columns()}
              />
              <ProofStatus {...proof} />
            </>
          )
        }
      </CallResult>
      <Notice {...titleAndText('auditor.activity.next')} />
    </PageLayout>
  );
}

const count = (
  id: 'patients' | 'records' | 'atNight' | 'emergencies',
  label: string,
): DataTableColumn<Activity> => ({
  label,
  isNumber: true,
  sort: (one) => one[id],
  cell: (one) => <Literal>{one[id]}</Literal>,
});

const columns = (): DataTableColumn<Activity>[] => [
  {
    label: t('auditor.activity.who'),
    isHead: true,
    sort: ({ person }) => actorLabel(person),
    cell: ({ person, standsOut }) => (
      <>
        <Link to={`/auditor?concerning=${shortId(person.id)}&signer`}>
          <ActorName {...person} withHome />
        </Link>{' '}
        {standsOut ? <Tag tone="halt">{t('auditor.activity.stands-out')}</Tag> : null}
      </>
    ),
  },
  count('patients', t('auditor.activity.patients')),
  count('records', t('auditor.activity.records')),
  count('atNight', t('auditor.activity.night')),
  count('emergencies', t('auditor.emergencies.menu')),
];
