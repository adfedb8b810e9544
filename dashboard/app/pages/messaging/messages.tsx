import type { PageProps } from '../../router/route.ts';
import { chartLocation } from '../record/chart-location.ts';
import { ConversationPage } from './conversation.tsx';
import { ContactsPage } from './contacts.tsx';

/** Messages between a patient and who looks after her, for both: who opens the list opens one of them next. */
export function Page({ parameters }: PageProps) {
  const { person } = parameters;
  const chart = chartLocation(parameters);
  return person === undefined ? (
    <ContactsPage chart={chart} />
  ) : (
    <ConversationPage key={`${chart.base}/${person}`} chart={chart} person={person} />
  );
}
