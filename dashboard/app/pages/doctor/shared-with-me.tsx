import '../record/record.css';
import { Data, Empty, Link, Page as Frame, Panel, Time } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { SharedGrant } from '../../worker/doctor/shared-with-me.ts';
import { categoryNames, purposeName } from '../../i18n/clinical-names.ts';
import { said } from '../../i18n/format-phrase.ts';
import { t } from '../../i18n/translate.ts';
import { Ready } from '../common/call-result.tsx';
import { StateTag } from './delegations.tsx';
import { patientText, personText } from '../common/name-text.ts';
import { UnreadTag, useUnread } from '../messaging/consult.tsx';

/** What others share with this doctor, under which condition and until when. */
export function Page() {
  const state = useCall('doctor.shared', undefined);
  const unread = useUnread();
  return (
    <Frame title={t('doctor.shared.title')} lead={t('doctor.shared.lead')} isWide>
      <Ready state={state}>
        {(grants) =>
          grants.length === 0 ? (
            <Empty title={t('doctor.shared.none')}>
              <p>{t('doctor.shared.none.text')}</p>
              <Link to="/doctor/requests/new">{t('doctor.request.title')}</Link>
            </Empty>
          ) : (
            <Panel>
              <ul class="lines">
                {grants.map((grant) => (
                  <Line key={grant.id} grant={grant} unread={unread[grant.id]} />
                ))}
              </ul>
            </Panel>
          )
        }
      </Ready>
    </Frame>
  );
}

function Line({ grant, unread }: { grant: SharedGrant; unread: number | undefined }) {
  const { id, issuer, issuerName, home, patient, person, message, purpose, categories, expiresAtMs, state } =
    grant;
  const name = <Data>{patientText(person, patient)}</Data>;
  return (
    <li>
      <span class="line-title">
        {state === 'running' || unread !== undefined ? <Link to={`/doctor/shared/${id}`}>{name}</Link> : name}
        {person.born === '' ? null : <span class="soft"> {said({ date: person.born })}</span>}
      </span>
      <span class="line-end">
        <UnreadTag unread={unread} /> <StateTag state={state} />
      </span>
      <span class="line-facts">
        <span>
          {issuer === patient ? (
            t('doctor.shared.own')
          ) : (
            <>
              {t('doctor.shared.by')} <Data>{personText(issuerName, issuer)}</Data>
            </>
          )}
          {t('design.comma')}
          <Data>{home}</Data>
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
          <Data>{message}</Data>
        </p>
      )}
      <p class="soft small">{categoryNames(categories)}</p>
    </li>
  );
}
