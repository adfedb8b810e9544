import type { PageProps } from '../../router/route.ts';
import { ConversationPage } from './conversation.tsx';
import { PeoplePage } from './contacts.tsx';

/** Messages between a patient and who looks after her, for both: who opens the list opens one of them next. */
export function Page({ parameters: { person } }: PageProps) {
  return person === undefined ? <PeoplePage /> : <ConversationPage person={person} />;
}
