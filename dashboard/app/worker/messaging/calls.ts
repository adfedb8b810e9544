import { listContacts } from './contacts.ts';
import { getConversation, markRead, sendChatMessage } from './conversation.ts';
import { getConsult, sendConsultNote, unreadByShare } from './consult.ts';
import { listUpcomingAppointments } from '../entry/appointments.ts';

/** Between a patient and who looks after her. `person`: the other of the two, hex. */
export const messagingCalls = {
  'contact.people': listContacts,
  'contact.conversation': getConversation,
  'contact.send': sendChatMessage,
  'contact.mark-read': markRead,
  /** Between who gave a share and the doctor who has it. */
  'contact.advice': getConsult,
  'contact.send-advice': sendConsultNote,
  'contact.unread-advice': unreadByShare,
  /** For guardians as well. `patient`: hex, empty for one's own record. */
  'contact.appointments': listUpcomingAppointments,
};
