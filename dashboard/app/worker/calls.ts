import { accountCalls } from './account/calls.ts';
import { alertCalls } from './alerts/calls.ts';
import { messagingCalls } from './messaging/calls.ts';
import type { WorkerContext } from './rpc/context.ts';
import { fetchedScript, lazyCall } from './rpc/lazy-call.ts';
import { draftCalls } from './browser-store/drafts.ts';
import { entryCalls } from './entry/calls.ts';
import { liveCalls } from './live.ts';
import { newsCalls } from './news.ts';
import { patientCalls } from './patient/calls.ts';
import { phoneCalls } from './phone-calls.ts';
import { recordCalls } from './record/calls.ts';
import type { staffCalls } from './staff-calls.ts';

/** The patient's calls, and the calls shared by every role. */
const commonCalls = {
  ...accountCalls,
  ...alertCalls,
  ...draftCalls,
  'draft.list': lazyCall(
    () => import('./browser-store/named-drafts.ts'),
    (module) => module.listNamedDrafts,
  ),
  ...entryCalls,
  ...liveCalls,
  ...messagingCalls,
  ...newsCalls,
  ...recordCalls,
  ...patientCalls,
  ...phoneCalls,
};

/** Every call that the page can make. A call's name is its area and the name of its function. */
export type Calls = typeof commonCalls & typeof staffCalls;
export type CallName = keyof Calls;
export type InputOf<N extends CallName> = Parameters<Calls[N]>[1];
export type OutputOf<N extends CallName> = Awaited<ReturnType<Calls[N]>>;

/** Every handler has this form; the page's types for a call are those of its handler. */
type Handler = (context: WorkerContext, input: never) => unknown;

type Handlers = ReadonlyMap<string, Handler>;

export const COMMON_HANDLERS: Handlers = new Map(Object.entries(commonCalls));

/** @throws ClientError `unreachable` if the script cannot be fetched */
export async function loadStaffHandlers(): Promise<Handlers> {
  const loaded = await fetchedScript(import('./staff-calls.ts'));
  return new Map(Object.entries(loaded.staffCalls));
}
