/**
 * The words with which the user looks for a patient. They stay in memory, because the node would see them in an address
 * and the browser would store them. Only the history entry of the search shows them, so Back finds them and a link does not.
 */
import { signal } from '@preact/signals';
import { currentState, navigate } from '../router/location.ts';
import { session } from './session.ts';

export const PATIENTS_PATH = '/doctor/patients';
const SEARCH_STATE = 'patient-search';

const words = signal('');

/** Set until the list of patients has given its search field the focus. */
export const isSearchAsked = signal(false);

export const patientQuery = (): string => (currentState.value === SEARCH_STATE ? words.value : '');

/** Changes the words on the list of patients. */
export function setPatientQuery(next: string): void {
  words.value = next;
  if (currentState.value !== SEARCH_STATE) navigate(location.href, 'replace', SEARCH_STATE);
}

/** Opens the list of patients with these words. */
export function findPatient(next: string): void {
  [words.value, isSearchAsked.value] = [next, true];
  navigate(PATIENTS_PATH, 'push', SEARCH_STATE);
}

// Somebody else may sign in next.
session.subscribe(({ kind }) => {
  if (kind !== 'signed-in') words.value = '';
});
