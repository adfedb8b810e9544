import '../common/common.css';
import { Data } from '../../design/index.ts';
import { session } from '../../state/session.ts';
import type { Who as Known } from '../../worker/directory.ts';
import { t } from '../../i18n/translate.ts';
import { shortId } from '../common/person-name.tsx';

/** A home is left out where the page does not know it. */
type Somebody = Omit<Known, 'home'> & { home?: string };

const ROLES = ['patient', 'doctor', 'researcher', 'auditor', 'administrator', 'device', 'node'] as const;

const isReader = (id: string): boolean =>
  session.value.kind === 'signed-in' && session.value.person.id === id;

/** The name, or what can be said instead: "An administrator of north". */
export function whoText({ id, name, role, home = '' }: Somebody): string {
  if (name !== '') return name;
  if (isReader(id)) return t('administrator.who.you');
  const what = t(`administrator.who.${ROLES.find((each) => each === role) ?? 'other'}`);
  return home === '' ? what : t('administrator.who.of', { what, home });
}

/** Who is described has the first letters of the number too: whoever oversees must tell two of them apart. */
export function Who({ withHome, ...who }: Somebody & { withHome?: boolean }) {
  if (who.name === '' && isReader(who.id)) return <>{whoText(who)}</>;
  return who.name !== '' ? (
    <>
      <Data>{who.name}</Data>
      {withHome === true ? (
        <span class="soft small">
          {' '}
          <Data>{who.home}</Data>
        </span>
      ) : null}
    </>
  ) : (
    <>
      {whoText(who)}{' '}
      <span class="short-id soft" title={who.id}>
        <Data isCode>{shortId(who.id)}</Data>
      </span>
    </>
  );
}
