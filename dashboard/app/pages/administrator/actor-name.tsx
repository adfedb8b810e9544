import '../common/common.css';
import { Link, Literal } from '../../design/index.ts';
import { session } from '../../state/session.ts';
import type { DirectoryPerson } from '../../worker/directory.ts';
import { t } from '../../i18n/translate.ts';
import { shortId } from '../common/person-name.tsx';

/** `home` is omitted if the page does not know it. */
type Somebody = Omit<DirectoryPerson, 'home'> & { home?: string };

const ROLES = [
  'patient',
  'doctor',
  'staff',
  'researcher',
  'auditor',
  'administrator',
  'device',
  'node',
] as const;

const isReader = (id: string): boolean =>
  session.value.kind === 'signed-in' && session.value.person.id === id;

/** The name, or a description such as "An administrator of north". */
export function actorLabel({ id, name, role, home = '' }: Somebody): string {
  if (name !== '') return name;
  if (isReader(id)) return t('administrator.who.you');
  const what = t(`administrator.who.${ROLES.find((each) => each === role) ?? 'other'}`);
  return home === '' ? what : t('administrator.who.of', { what, home });
}

/**
 * Shows a person's name, or a description followed by the start of the account number, so that reviewers can
 * tell unnamed people apart.
 */
export function ActorName({ withHome, ...who }: Somebody & { withHome?: boolean }) {
  if (who.name === '' && isReader(who.id)) return <>{actorLabel(who)}</>;
  return who.name !== '' ? (
    <>
      <Literal>{who.name}</Literal>
      {withHome === true ? (
        <span class="soft small">
          {' '}
          <Literal>{who.home}</Literal>
        </span>
      ) : null}
    </>
  ) : (
    <>
      {actorLabel(who)}{' '}
      <span class="short-id soft" title={who.id}>
        <Literal isCode>{shortId(who.id)}</Literal>
      </span>
    </>
  );
}

/** Links a name to the person's page. Somebody whom the user may not look up has no page. */
export function PersonLink(who: Somebody) {
  return who.role === '' ? (
    <ActorName {...who} />
  ) : (
    <Link to={`/administrator/people/${who.id}`}>
      <ActorName {...who} />
    </Link>
  );
}
