import { lazy } from '../lazy.ts';

/** Between a patient and who looks after her. `person`: the other of the two, hex. */
export const contactCalls = {
  'contact.people': lazy(async () => (await import('./people.ts')).people),
  'contact.conversation': lazy(async () => (await import('./conversation.ts')).conversation),
  'contact.send': lazy(async () => (await import('./conversation.ts')).send),
  'contact.mark-read': lazy(async () => (await import('./conversation.ts')).markRead),
  /** Between who gave a share and the doctor who has it. */
  'contact.advice': lazy(async () => (await import('./advice-notes.ts')).advice),
  'contact.send-advice': lazy(async () => (await import('./advice-notes.ts')).sendAdvice),
  'contact.unread-advice': lazy(async () => (await import('./advice.ts')).unreadByShare),
  /** For guardians as well. `patient`: hex, empty for one's own record. */
  'contact.appointments': lazy(async () => (await import('./appointments.ts')).appointments),
};
