import { ACCOUNT_KINDS } from './account.ts';
import { ALERT_KINDS } from './alert.ts';
import { ASSIGNMENT_KINDS } from './assignment.ts';
import { CARE_KINDS } from './care.ts';
import { CHECKPOINT_KINDS } from './checkpoint.ts';
import { DEPOSIT_KINDS } from './deposit.ts';
import { EMERGENCY_KINDS } from './emergency.ts';
import { ERASURE_KINDS } from './erasure.ts';
import { EVIDENCE_KINDS } from './evidence.ts';
import { GENERATION_KINDS } from './generation.ts';
import { GRANT_KINDS } from './grant.ts';
import { INSTITUTION_KINDS } from './institution.ts';
import { KEYRING_KINDS } from './keyring.ts';
import { LOGIN_KINDS } from './login.ts';
import { MEMBER_UPDATE_KINDS } from './member-update.ts';
import { MEMBERSHIP_KINDS } from './membership.ts';
import { NETWORK_KEY_KINDS } from './network-key.ts';
import { RESTART_KINDS } from './network-restart.ts';
import { PERSON_KINDS } from './person.ts';
import { RECORD_KINDS } from './record.ts';
import { RESHARING_KINDS } from './resharing.ts';
import { RULES_KINDS } from './rule-versions.ts';
import { STAND_IN_KINDS } from './stand-in.ts';
import type { BodyOf, Kind } from './kind.ts';
import { TEAM_KINDS } from './team.ts';
import { WITHHOLDING_KINDS } from './withholding.ts';

const DECLARED = {
  ...PERSON_KINDS,
  ...ASSIGNMENT_KINDS,
  ...KEYRING_KINDS,
  ...GENERATION_KINDS,
  ...TEAM_KINDS,
  ...CARE_KINDS,
  ...RECORD_KINDS,
  ...GRANT_KINDS,
  ...ACCOUNT_KINDS,
  ...STAND_IN_KINDS,
  ...ERASURE_KINDS,
  ...INSTITUTION_KINDS,
  ...DEPOSIT_KINDS,
  ...EMERGENCY_KINDS,
  ...ALERT_KINDS,
  ...LOGIN_KINDS,
  ...EVIDENCE_KINDS,
  ...MEMBERSHIP_KINDS,
  ...MEMBER_UPDATE_KINDS,
  ...RESHARING_KINDS,
  ...NETWORK_KEY_KINDS,
  ...RULES_KINDS,
  ...RESTART_KINDS,
  ...CHECKPOINT_KINDS,
  ...WITHHOLDING_KINDS,
};

export type TransactionKind = keyof typeof DECLARED;
/** The body type of each transaction kind. */
export type Bodies = { [K in TransactionKind]: BodyOf<(typeof DECLARED)[K]> };

export const KINDS: { readonly [K in TransactionKind]: Kind<Bodies[K]> } = DECLARED;

/** All transaction kinds, in the order of their declaration. */
export const TRANSACTION_KINDS = Object.keys(KINDS) as TransactionKind[];

/** The kind that audit lines and events carry, see `shownAs`. */
export const shownKindOf = (kind: TransactionKind): TransactionKind =>
  (KINDS[kind].shownAs as TransactionKind | undefined) ?? kind;

/** Whether transactions of this kind must follow all others in a block, see `shownAs`. */
export const comesLast = (kind: TransactionKind): boolean => KINDS[kind].shownAs !== undefined;

export const isPriority = (kind: TransactionKind): boolean => KINDS[kind].priority === true;
