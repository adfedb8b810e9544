import { Data, Empty, Link, Notice, Page as Frame, ProofLine, Table, Tag, Time } from '../../design/index.ts';
import type { Column } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t } from '../../i18n/translate.ts';
import { shortId } from '../common/person-name.tsx';
import { Ready } from '../common/call-result.tsx';
import { Who, whoText } from '../administrator/actor-name.tsx';

type Activity = OutputOf<'auditor.activity'>['people'][number];

/** Who read how much lately, what stands out marked: a list of thousands of events shows it to nobody. */
export function Page() {
  const state = useCall('auditor.activity', undefined);
  return (
    <Frame isWide title={t('auditor.activity.title')} lead={t('auditor.activity.lead')}>
      <Ready state={state} what={t('administrator.reading')}>
        {({ people, sinceMs, proof }) =>
          sinceMs === null || people.length === 0 ? (
            <Empty title={t('auditor.activity.empty')}>
              <p>{t('auditor.activity.empty.text')}</p>
            </Empty>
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
              <ProofLine {...proof} />
            </>
          )
        }
      </Ready>
      <Notice title={t('auditor.activity.next')}>
        <p>{t('auditor.activity.next.text')}</p>
      </Notice>
    </Frame>
  );
}

const count = (id: 'patients' | 'records' | 'atNight' | 'emergencies', label: string): Column<Activity> => ({
  id,
  label,
  isNumber: true,
  sort: (one) => one[id],
  cell: (one) => <Data>{one[id]}</Data>,
});

const columns = (): Column<Activity>[] => [
  {
    id: 'who',
    label: t('auditor.activity.who'),
    isHead: true,
    sort: ({ person }) => whoText(person),
    cell: ({ person, standsOut }) => (
      <>
        <Link to={`/auditor?concerning=${shortId(person.id)}&signer`}>
          <Who {...person} withHome />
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
