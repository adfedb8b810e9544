import { currentQuery, navigate } from '../../router/location.ts';
import { homePath } from '../../state/session.ts';
import { safeNextPath } from './next-path.ts';
import type { UnlockFormResult } from './unlock-form.tsx';

/** Where to go after the sign-in: back to where the person wanted to go, else to the home of her role. */
export function redirectAfterSignIn(result: UnlockFormResult): void {
  if (result.kind !== 'in') return;
  const { person } = result;
  const next = person.state === 'pending' ? undefined : safeNextPath(currentQuery.value);
  navigate(next ?? homePath(person), 'replace');
}
