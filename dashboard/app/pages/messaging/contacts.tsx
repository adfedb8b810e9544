import '../record/record.css';
import { EmptyState, Link, Literal, PageLayout, Panel, Tag, Time } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { personNameText } from '../common/name-text.ts';
import { CallResult } from '../common/call-result.tsx';

type Row = OutputOf<'contact.listContacts'>[number];

/** A doctor's conversations. */
export function ContactsPage() {
  const state = useCall('contact.listContacts', undefined);
  return (
    <PageLayout title={t('contact.title')} lead={t('contact.lead.doctor')}>
      <CallResult state={state}>
        {(people) =>
          people.length === 0 ? (
            <EmptyState {...titleAndText('contact.nobody.doctor')}>
              <Link to="/doctor/patients">{t('contact.nobody.doctor.link')}</Link>
            </EmptyState>
          ) : (
            <Panel>
              <ul class="lines">
                {people.map((row) => (
                  <Person key={row.id} row={row} to={`/doctor/patients/${row.id}?form=message`} />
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
  const { name, id, unread, newestMs } = row;
  return (
    <li>
      <a class="line-title" href={to}>
        <Literal>{personNameText(name, id)}</Literal>
      </a>
      {unread === 0 ? null : (
        <span class="line-end">
          <Tag tone="busy">{t('contact.waiting', { count: unread })}</Tag>
        </span>
      )}
      <span class="line-facts">
        {row.isIncomplete === true || newestMs === null ? (
          <Tag tone="busy">{t('design.gap')}</Tag>
        ) : (
          <span>
            {t('contact.newest')} <Time atMs={newestMs} />
          </span>
        )}
      </span>
    </li>
  );
}
