import { Link, Literal, Panel, SummaryList, type SummaryRow } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { DirectoryPerson } from '../../worker/directory.ts';
import { t } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';
import { ConfirmButton } from '../team/confirm-button.tsx';

/**
 * Lists the access that a patient's account has granted. Replacing keys does not change it, so the patient
 * should review it afterwards.
 */
export function AccessReviewPanel() {
  const access = useCall('account.getAccessReview', undefined);
  return (
    <Panel title={t('keys.access.title')}>
      <p>{t('keys.access.text')}</p>
      <CallResult state={access}>
        {({
          doctors,
          guardians,
          shares,
          devices,
          teams,
          hasCard,
          hasEmergencyAccess,
          movingTo,
          mailAddress,
        }) => (
          <SummaryList
            rows={[
              row('doctors', '/patient/sharing', doctors.map(nameOf)),
              row('guardians', '/patient/sharing', guardians.map(nameOf)),
              row('shares', '/patient/sharing', shares.map(nameOf)),
              row('devices', '/patient/devices', devices === 0 ? [] : [String(devices)]),
              ...teams.map((team) => ({
                label: t('keys.access.team', { name: team.name, home: team.home }),
                value: (
                  <ConfirmButton
                    key={team.id}
                    action="bar"
                    subject={team}
                    call="team.barTeam"
                    input={{ team: team.id }}
                    onDone={access.reload}
                  />
                ),
              })),
              ...(hasCard
                ? [
                    {
                      label: t('keys.access.card'),
                      value: (
                        <ConfirmButton
                          action="cancel-card"
                          call="team.blockCard"
                          input={{}}
                          onDone={access.reload}
                        />
                      ),
                    },
                  ]
                : []),
              row('emergency', '/patient/emergency', hasEmergencyAccess ? [t('keys.on')] : []),
              row('move', '/account/institution', movingTo === null ? [] : [movingTo]),
              row('mail', '/account', mailAddress === null ? [] : [mailAddress]),
            ]}
          />
        )}
      </CallResult>
    </Panel>
  );
}

type Subject = 'doctors' | 'guardians' | 'shares' | 'devices' | 'emergency' | 'move' | 'mail';

const nameOf = ({ id, name, home }: DirectoryPerson): string => `${name || id.slice(0, 8)} (${home})`;

/** Each item links to the page where it can be ended. */
const row = (subject: Subject, to: string, items: readonly string[]): SummaryRow => ({
  label: t(`keys.access.${subject}`),
  value:
    items.length === 0
      ? t(subject === 'emergency' ? 'keys.off' : 'keys.none')
      : items.map((item, i) => (
          <div key={i}>
            <Link to={to}>
              <Literal>{item}</Literal>
            </Link>
          </div>
        )),
});
