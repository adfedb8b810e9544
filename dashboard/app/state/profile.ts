import { effect, signal } from '@preact/signals';
import { currentPath } from '../router/location.ts';
import { profileIn } from '../router/profile-paths.ts';
import { lastPerson } from './session.ts';

const STORAGE_KEY = 'phr-profile';

/**
 * The hex id of the person for whom a guardian acts in this tab, and empty in her own profile. It steers only the banner and
 * the menu: a page always takes its patient from its address. Pages of no profile, such as the account's, keep the last one.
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
