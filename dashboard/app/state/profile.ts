import { effect, signal } from '@preact/signals';
import { currentPath } from '../router/location.ts';
import { profileIn } from '../router/profile-paths.ts';
import { lastPerson } from './session.ts';

const STORAGE_KEY = 'phr-profile';

/**
 * The hex id of the ward that a guardian is acting for in this tab; empty in the guardian's own profile. It
 * controls only the banner and the menu: pages always take their patient from the URL. Pages outside any
 * profile, such as the account pages, keep the last value.
 */
export const actingFor = signal(sessionStorage.getItem(STORAGE_KEY) ?? '');

let previousPerson: string | undefined;

effect(() => {
  const person = lastPerson.value?.id;
  const named = profileIn(currentPath.value);
  const hasLeft = previousPerson !== undefined && person !== previousPerson;
  previousPerson = person;
  const ward = named ?? (hasLeft ? '' : actingFor.peek());
  actingFor.value = ward;
  if (ward === '') sessionStorage.removeItem(STORAGE_KEY);
  else sessionStorage.setItem(STORAGE_KEY, ward);
});
