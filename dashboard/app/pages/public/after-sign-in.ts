import { currentQuery, navigate } from '../../router/location.ts';
import { homePath } from '../../state/session.ts';
import { safeNextPath } from './next-path.ts';
import type { UnlockFormResult } from './unlock-form.tsx';

/** After sign-in, redirects to the page that the user asked for, or else to the role's home page. */
export function redirectAfterSignIn(result: UnlockFormResult): void {
  if (result.kind !== 'in') return;
  const { person } = result;
  const next = person.state === 'pending' ? undefined : safeNextPath(currentQuery.value);
  navigate(next ?? homePath(person), 'replace');
}
