import '../record/record.css';
import { EmptyState, Link, Literal, PageLayout, Panel, Tag, Time } from '../../design/index.ts';
import { session } from '../../state/session.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { personNameText } from '../common/name-text.ts';
import type { ChartLocation } from '../record/chart-location.ts';
import { CallResult } from '../common/call-result.tsx';

type Row = OutputOf<'contact.listContacts'>[number];

/** The people with whom the user can exchange messages. */
export function ContactsPage({ chart }: { chart: ChartLocation }) {
  const now = session.value;
  const role = now.kind === 'signed-in' && now.person.role === 'doctor' ? 'doctor' : 'patient';
  const base = role === 'doctor' ? '/doctor' : chart.base;
  const state = useCall('contact.listContacts', chart.chartRef);
  return (
    <PageLayout
      title={t('contact.title')}
      lead={chart.reader === 'guardian' ? undefined : t(`contact.lead.${role}`)}
    >
      <CallResult state={state}>
        {(people) =>
          people.length === 0 ? (
            <EmptyState {...titleAndText(`contact.nobody.${role}`)}>
              <Link to={role === 'doctor' ? '/doctor/patients' : `${base}/sharing`}>
                {t(`contact.nobody.${role}.link`)}
              </Link>
            </EmptyState>
          ) : (
            <Panel>
              <ul class="lines">
                {people.map((row) => (
                  <Person key={row.id} row={row} to={`${base}/messages/${row.id}`} />
                ))}
              </ul>
            </Panel>
          )
        }
      </CallResult>
    </PageLayout>
  );
}

function Person({ row, to }: { row: Row; to: string }) {
  const { name, id, unread, newestMs, isOpen } = row;
  return (
    <li>
      <a class="line-title" href={to}>
        <Literal>{personNameText(name, id)}</Literal>
      </a>
      {unread === 0 ? null : (
        <span class="line-end">
          <Tag tone="busy">{t('clinical.unread', { count: unread })}</Tag>
        </span>
      )}
      <span class="line-facts">
        {row.isIncomplete ? (
          <Tag tone="busy">{t('design.gap')}</Tag>
        ) : newestMs === null ? (
          t('contact.nothing')
        ) : (
          <span>
            {t('contact.newest')} <Time atMs={newestMs} />
          </span>
        )}
        {isOpen ? null : <span>{t('contact.over')}</span>}
      </span>
    </li>
  );
}
