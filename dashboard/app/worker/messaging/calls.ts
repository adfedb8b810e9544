import { lazyCall } from '../rpc/lazy-call.ts';
import { getConsult, sendConsultNote, unreadByShare } from './consult.ts';

const loadConversation = () => import('./conversation.ts');

/** Messages between a patient and her doctors. */
export const messagingCalls = {
  'contact.listContacts': lazyCall(
    () => import('./contacts.ts'),
    (calls) => calls.listContacts,
  ),
  'contact.getConversation': lazyCall(loadConversation, (calls) => calls.getConversation),
  'contact.sendChatMessage': lazyCall(loadConversation, (calls) => calls.sendChatMessage),
  'contact.dismissMessages': lazyCall(loadConversation, (calls) => calls.dismissMessages),
  'contact.markRead': lazyCall(loadConversation, (calls) => calls.markRead),
  /** Notes between a share's issuer and its recipient. */
  'contact.getConsult': getConsult,
  'contact.sendConsultNote': sendConsultNote,
  'contact.unreadByShare': unreadByShare,
  /** Guardians use this call too. `patient` is a hex id, or empty for the user's own record. */
  'contact.listUpcomingAppointments': lazyCall(
    () => import('../entry/appointments.ts'),
    (calls) => calls.listUpcomingAppointments,
  ),
};
