import { CommitNotice, Button, Icon, List, ListRow, Literal, Panel } from '../../design/index.ts';
import { ALERTS_PATH } from '../../state/tasks.ts';
import { useCall } from '../../state/use-call.ts';
import { useConfirmation } from '../../state/use-confirmation.ts';
import type { AuditEntryView } from '../../worker/patient/audit-entries.ts';
import type { GrantRow } from '../../worker/patient/sharing.ts';
import { t } from '../../i18n/translate.ts';
import { LoadFailure } from '../common/load-failure.tsx';
import { personNameText } from '../common/name-text.ts';
import { foldLengthened, type Lengthened } from '../sharing/lengthened-shares.ts';
import { RevokeDialog, splitActiveAndPast } from '../sharing/revoke-dialog.tsx';
import { patientBase } from '../../router/profile-paths.ts';
import { textFor } from './ward-text.ts';

/** Paths are relative to the profile's base path, except that of the user's own account. */
const REMEDY_PAGES = {
  account: '/account',
  emergency: '/emergency',
  device: '/devices',
  guardian: '/sharing',
  request: '/requests',
  doctor: '/sharing',
  team: '/sharing',
  message: '/messages',
};

/** The page that ends the kind of access behind an entry, unless that access is a share. */
function remedyFor({
  kind,
  isOwn,
  actorRole,
  grant,
  team,
  subject,
}: AuditEntryView): (keyof typeof REMEDY_PAGES)[] {
  if (isOwn || kind.startsWith('recovery.')) return ['account'];
  if (team !== null || actorRole === 'staff' || kind.startsWith('card.')) return ['team'];
  if (kind.startsWith('emergency.') || (kind === 'key.request' && subject === '')) return ['emergency'];
  if (actorRole === 'device') return ['device'];
  if (actorRole === 'patient' || kind.startsWith('guardianship.')) return ['guardian'];
  if (kind === 'grant.request') return ['request'];
  if (kind.startsWith('assignment.')) return ['doctor'];
  return actorRole === 'doctor' && grant === '' ? ['doctor', 'team'] : [];
}

/** Explains what a patient can do about an unrecognised audit entry. */
export function AuditConcern({ row }: { row: AuditEntryView }) {
  const { ward } = row;
  const remedies = [...remedyFor(row), 'message' as const].filter(
    (remedy) => ward === '' || remedy !== 'account' || row.isOwn,
  );
  const grants = useCall('patient.listGrants', { patient: ward });
  const { asked, ask, height, changed, ...answer } = useConfirmation<Lengthened<GrantRow>>(grants.reload);
  const [running] = splitActiveAndPast(foldLengthened(grants.kind === 'ready' ? grants.value : []), changed);
  const involved = running.filter(({ delegate }) => delegate === row.actor || delegate === row.subject);
  const nameOf = ({ delegateName, delegate }: GrantRow): string => personNameText(delegateName, delegate);
  return (
    <Panel title={t('patient.line.unknown')} icon="warning">
      <CommitNotice height={height} what={t('sharing.revoked')} />
      {grants.kind === 'failed' ? <LoadFailure of={grants} /> : null}
      <List>
        {row.kind === 'erasure.request' || row.kind === 'recovery.start' ? (
          <ListRow to={ALERTS_PATH} title={t('patient.line.unknown.object')} action={<Icon name="next" />} />
        ) : null}
        {involved.map((grant) => (
          <ListRow
            key={grant.id}
            title={t('patient.line.unknown.share', { name: nameOf(grant) })}
            action={
              <Button kind="danger" onClick={() => ask(grant)}>
                {t('sharing.revoke')}
              </Button>
            }
          />
        ))}
        {remedies.map((remedy) => (
          <ListRow
            key={remedy}
            to={(remedy === 'account' ? '' : patientBase(ward)) + REMEDY_PAGES[remedy]}
            title={textFor(ward, `patient.line.unknown.${remedy}`)}
            action={<Icon name="next" />}
          />
        ))}
      </List>
      <p>{textFor(ward, 'patient.line.unknown.text')}</p>
      <p>
        <Literal isCode>{row.transaction}</Literal>
      </p>
      {asked === undefined ? null : (
        <RevokeDialog
          share={asked}
          name={nameOf(asked)}
          call="patient.revokeShare"
          input={{ grant: asked.id, patient: ward }}
          {...answer}
        />
      )}
    </Panel>
  );
}
