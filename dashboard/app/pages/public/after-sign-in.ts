import { currentQuery, navigate } from '../../router/location.ts';
import { homePath } from '../../state/session.ts';
import type { UnlockFormResult } from './unlock-form.tsx';

/** Where to go after the sign-in: back to where the person wanted to go, else to the home of her role. */
export function redirectAfterSignIn(result: UnlockFormResult): void {
  if (result.kind !== 'in') return;
  const { person } = result;
  const next = person.state === 'pending' ? undefined : safeNextPath(currentQuery.value);
  navigate(next ?? homePath(person), 'replace');
}

/** `?next=` when it is a path of this page; anything else could lead away. */
export function safeNextPath(search: string): string | undefined {
  const next = new URLSearchParams(search).get('next');
  return next !== null && /^\/[^/\\]/.test(next) ? next : undefined;
}
