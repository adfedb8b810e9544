import { people } from './contacts.ts';
import { conversation, markRead, send } from './conversation.ts';
import { advice, sendAdvice } from './consult.ts';
import { unreadByShare } from './consult-unread.ts';
import { appointments } from '../entry/upcoming-appointments.ts';

/** Between a patient and who looks after her. `person`: the other of the two, hex. */
export const contactCalls = {
  'contact.people': people,
  'contact.conversation': conversation,
  'contact.send': send,
  'contact.mark-read': markRead,
  /** Between who gave a share and the doctor who has it. */
  'contact.advice': advice,
  'contact.send-advice': sendAdvice,
  'contact.unread-advice': unreadByShare,
  /** For guardians as well. `patient`: hex, empty for one's own record. */
  'contact.appointments': appointments,
};
