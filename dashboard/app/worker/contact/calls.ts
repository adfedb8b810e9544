import type { WorkerContext } from '../context.ts';
import type { Written } from '../record/writing.ts';
import type { AdviceInput, AdviceView } from './advice.ts';
import type { AppointmentView } from './appointments.ts';
import type { ConversationView, SendInput } from './conversation.ts';
import type { ContactLine } from './people.ts';

/** Between a patient and who looks after her. `person`: the other of the two, hex. */
export const contactCalls = {
  'contact.people': async (context: WorkerContext, _input: void): Promise<ContactLine[]> =>
    (await import('./people.ts')).people(context),

  'contact.conversation': async (
    context: WorkerContext,
    input: { person: string; count: number },
  ): Promise<ConversationView> => (await import('./conversation.ts')).conversation(context, input),

  'contact.send': async (context: WorkerContext, input: SendInput): Promise<Written> =>
    (await import('./conversation.ts')).send(context, input),

  'contact.mark-read': async (
    context: WorkerContext,
    input: { person: string; height: number },
  ): Promise<void> => (await import('./conversation.ts')).markRead(context, input),

  /** Between who gave a share and the doctor who has it. */
  'contact.advice': async (context: WorkerContext, input: { grant: string }): Promise<AdviceView> =>
    (await import('./advice.ts')).advice(context, input),

  'contact.send-advice': async (context: WorkerContext, input: AdviceInput): Promise<true> =>
    (await import('./advice.ts')).sendAdvice(context, input),

  'contact.unread-advice': async (context: WorkerContext, _input: void): Promise<Record<string, number>> =>
    (await import('./advice.ts')).unreadByShare(context),

  /** For guardians as well. `patient`: hex, empty for one's own record. */
  'contact.appointments': async (
    context: WorkerContext,
    input: { patient: string },
  ): Promise<AppointmentView[]> => (await import('./appointments.ts')).appointments(context, input),
};
