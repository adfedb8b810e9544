import { effect, signal } from '@preact/signals';
import type { SessionPerson, SessionView } from '../worker/rpc/protocol.ts';

/** The signed-in user, as reported by the worker. A page that has just loaded holds no keys. */
export const session = signal<SessionView>({ kind: 'signed-out' });

/** Who is signed in, or was until the page locked. Kept in memory only. */
export const lastPerson = signal<SessionPerson | undefined>(undefined);
effect(() => {
  const now = session.value;
  if (now.kind !== 'locked') lastPerson.value = now.kind === 'signed-in' ? now.person : undefined;
});

/** A lock keeps the user's work. Closing the account or switching users clears it. */
export const isPageCleared = (now: SessionView): boolean =>
  now.kind === 'locked' && (now.reason === 'closed' || now.reason === 'switch');

/** The start page of a signed-in user. */
export const homePath = ({ role, state }: SessionPerson): string =>
  state === 'pending' ? '/account/application' : role === 'staff' ? '/doctor' : `/${role}`;

/**
 * Whether a nurse or receptionist is signed in. They use the doctor's pages, minus the doctor-only actions.
 */
export const isStaff = (): boolean => lastPerson.value?.role === 'staff';

/**
 * Whether a receptionist is signed in. The value survives a lock, so that a page that stays mounted
 * does not change.
 */
export const isReceptionist = (): boolean => lastPerson.value?.isReceptionist === true;
