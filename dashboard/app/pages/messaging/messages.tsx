import type { PageProps } from '../../router/route.ts';
import { ConversationPage } from './conversation.tsx';
import { ContactsPage } from './contacts.tsx';

/** Messages between a patient and who looks after her, for both: who opens the list opens one of them next. */
export function Page({ parameters: { person } }: PageProps) {
  return person === undefined ? <ContactsPage /> : <ConversationPage person={person} />;
}
