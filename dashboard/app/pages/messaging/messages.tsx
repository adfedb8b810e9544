import type { PageProps } from '../../router/route.ts';
import { chartLocation } from '../record/chart-location.ts';
import { ConversationPage } from './conversation.tsx';
import { ContactsPage } from './contacts.tsx';
import { lastPerson } from '../../state/session.ts';

/** A doctor's list of conversations, or a patient's only one, whichever doctor the address names. */
export function Page({ parameters }: PageProps) {
  if (lastPerson.value?.role === 'doctor') return <ContactsPage />;
  const chart = chartLocation(parameters);
  return <ConversationPage key={chart.base} chart={chart} />;
}
