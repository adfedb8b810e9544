import type { PageProps } from '../../router/route.ts';
import { chartLocation } from '../record/chart-location.ts';
import { ConversationPage } from './conversation.tsx';
import { ContactsPage } from './contacts.tsx';

/**
 * The contact list and the conversation, for patients and their clinicians. They share a chunk, since one
 * leads to the other.
 */
export function Page({ parameters }: PageProps) {
  const { person } = parameters;
  const chart = chartLocation(parameters);
  return person === undefined ? (
    <ContactsPage chart={chart} />
  ) : (
    <ConversationPage key={`${chart.base}/${person}`} chart={chart} person={person} />
  );
}
