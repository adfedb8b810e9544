import '../record/record.css';
import { EmptyState, Link, Literal, PageLayout, Panel, Time } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { SharedGrant } from '../../worker/doctor/shared-with-me.ts';
import { categoryNames, purposeName } from '../../i18n/clinical-names.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';
import { DelegationStatusTag } from './delegations.tsx';
import { patientNameText, personNameText } from '../common/name-text.ts';
import { UnreadTag, useUnreadConsults } from '../messaging/consult.tsx';

/** What others share with this doctor, under which condition and until when. */
export function Page() {
  const state = useCall('doctor.shared', undefined);
  const unread = useUnreadConsults();
  return (
    <PageLayout title={t('doctor.shared.title')} lead={t('doctor.shared.lead')} isWide>
      <CallResult state={state}>
        {(grants) =>
          grants.length === 0 ? (
            <EmptyState {...titleAndText('doctor.shared.none')}>
              <Link to="/doctor/requests/new">{t('doctor.request.title')}</Link>
            </EmptyState>
          ) : (
            <Panel>
              <ul class="lines">
                {grants.map((grant) => (
                  <ShareItem key={grant.id} grant={grant} unread={unread[grant.id]} />
                ))}
              </ul>
            </Panel>
          )
        }
      </CallResult>
    </PageLayout>
  );
}

function ShareItem({ grant, unread }: { grant: SharedGrant; unread: number | undefined }) {
  const { id, issuer, issuerName, home, patient, person, message, purpose, categories, expiresAtMs, state } =
    grant;
  const name = <Literal>{patientNameText(person, patient)}</Literal>;
  return (
    <li>
      <span class="line-title">
        {state === 'running' || unread !== undefined ? <Link to={`/doctor/shared/${id}`}>{name}</Link> : name}
        {person.born === '' ? null : <span class="soft"> {formatPhrase({ date: person.born })}</span>}
      </span>
      <span class="line-end">
        <UnreadTag unread={unread} /> <DelegationStatusTag state={state} />
      </span>
      <span class="line-facts">
        <span>
          {issuer === patient ? (
            t('doctor.shared.own')
          ) : (
            <>
              {t('doctor.shared.by')} <Literal>{personNameText(issuerName, issuer)}</Literal>
            </>
          )}
          {t('design.comma')}
          <Literal>{home}</Literal>
        </span>
        <span>{purpose === '' ? t('design.unknown') : purposeName(purpose)}</span>
        {state === 'revoked' ? null : (
          <span>
            {t('doctor.granted.until')} <Time atMs={expiresAtMs} />
          </span>
        )}
      </span>
      {message === '' ? null : (
        <p class="said">
          <Literal>{message}</Literal>
        </p>
      )}
      <p class="soft small">{categoryNames(categories)}</p>
    </li>
  );
}
