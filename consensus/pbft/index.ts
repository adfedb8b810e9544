/** QBFT as a pure state machine, with its messages and their verification. */
export {
  CatchUp,
  isWithin,
  SYNC_RETRY_MS,
  SYNC_REQUEST_TIMEOUT_MS,
  SYNC_BAN_MS,
  type SyncRequest,
} from './catch-up.ts';
export { PbftCore } from './core.ts';
export type { CoreInit, CoreStatus, Effect, Event, Outward, Seat } from './effect.ts';
export * from './message.ts';
export { heightOf, ownMessage, verifyMessage, type Verifier } from './verify.ts';
export { qbftRules, RESEND_MS_MAX, ROUND_TIMEOUT_MS_MAX, type Rules, type RulesInit } from './rules.ts';
export * from './codec.ts';
