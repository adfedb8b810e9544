import { listContacts } from './contacts.ts';
import { getConversation, markRead, sendChatMessage } from './conversation.ts';
import { getConsult, sendConsultNote, unreadByShare } from './consult.ts';
import { listUpcomingAppointments } from '../entry/appointments.ts';

/** Messages between a patient and clinicians. `person` is the other party's hex id. */
export const messagingCalls = {
  'contact.listContacts': listContacts,
  'contact.getConversation': getConversation,
  'contact.sendChatMessage': sendChatMessage,
  'contact.markRead': markRead,
  /** Notes between a share's issuer and its recipient. */
  'contact.getConsult': getConsult,
  'contact.sendConsultNote': sendConsultNote,
  'contact.unreadByShare': unreadByShare,
  /** Guardians use this call too. `patient` is a hex id, or empty for the user's own record. */
  'contact.listUpcomingAppointments': listUpcomingAppointments,
};
