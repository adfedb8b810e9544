import { people } from './people.ts';
import { conversation, markRead, send } from './conversation.ts';
import { advice, sendAdvice } from './advice-notes.ts';
import { unreadByShare } from './advice.ts';
import { appointments } from './appointments.ts';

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
