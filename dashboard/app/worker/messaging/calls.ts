import { listContacts } from './contacts.ts';
import { getConversation, markRead, sendChatMessage } from './conversation.ts';
import { getConsult, sendConsultNote, unreadByShare } from './consult.ts';
import { listUpcomingAppointments } from '../entry/appointments.ts';

/** Messages between a patient and her clinicians. `person` is the other party's hex id. */
export const messagingCalls = {
  'contact.people': listContacts,
  'contact.conversation': getConversation,
  'contact.send': sendChatMessage,
  'contact.mark-read': markRead,
  /** Notes between a share's issuer and its recipient. */
  'contact.advice': getConsult,
  'contact.send-advice': sendConsultNote,
  'contact.unread-advice': unreadByShare,
  /** For guardians as well. `patient`: hex, empty for one's own record. */
  'contact.appointments': listUpcomingAppointments,
};
