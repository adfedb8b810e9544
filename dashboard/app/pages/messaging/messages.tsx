import type { PageProps } from '../../router/route.ts';
import { chartLocation } from '../record/chart-location.ts';
import { ConversationPage } from './conversation.tsx';
import { ContactsPage } from './contacts.tsx';
import { lastPerson } from '../../state/session.ts';

/** A doctor's list of conversations, or one conversation. A patient has only one, whichever doctor the address names. */
export function Page({ parameters }: PageProps) {
  const person = lastPerson.value?.role === 'doctor' ? parameters['patient'] : '';
  const chart = chartLocation(parameters);
  return person === undefined ? (
    <ContactsPage />
  ) : (
    <ConversationPage key={`${chart.base}/${person}`} chart={chart} person={person} />
  );
}
