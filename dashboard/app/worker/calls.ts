import { accountCalls } from './account/calls.ts';
import { administratorCalls } from './administrator/calls.ts';
import { alertCalls } from './alerts/calls.ts';
import { auditorCalls } from './auditor/calls.ts';
import { messagingCalls } from './messaging/calls.ts';
import type { WorkerContext } from './rpc/context.ts';
import { deskCalls } from './desk/calls.ts';
import { doctorCalls } from './doctor/calls.ts';
import { draftCalls } from './browser-store/drafts.ts';
import { entryCalls } from './entry/calls.ts';
import { loginCalls } from './logins.ts';
import { patientCalls } from './patient/calls.ts';
import { phoneCalls } from './phones.ts';
import { recordCalls } from './record/calls.ts';
import { researcherCalls } from './researcher/calls.ts';
import { teamCalls } from './team/calls.ts';

/** Every call that the page can make, by name. */
const calls = {
  ...accountCalls,
  ...alertCalls,
  ...deskCalls,
  ...draftCalls,
  ...entryCalls,
  ...loginCalls,
  ...messagingCalls,
  ...recordCalls,
  ...patientCalls,
  ...phoneCalls,
  ...doctorCalls,
  ...teamCalls,
  ...researcherCalls,
  ...administratorCalls,
  ...auditorCalls,
};

export type Calls = typeof calls;
export type CallName = keyof Calls;
export type InputOf<N extends CallName> = Parameters<Calls[N]>[1];
export type OutputOf<N extends CallName> = Awaited<ReturnType<Calls[N]>>;

/** Every handler has this form; the page's types for a call are those of its handler. */
type Handler = (context: WorkerContext, input: never) => unknown;

/** The same calls, for names that are only known at run time. */
export const HANDLERS: ReadonlyMap<string, Handler> = new Map(Object.entries(calls));
