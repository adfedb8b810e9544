import { ACCOUNT_STATE } from './account.ts';
import { ALERT_STATE } from './alert.ts';
import { ASSIGNMENT_STATE } from './assignment.ts';
import { AUDIT_STATE } from './audit.ts';
import { CARE_STATE } from './care.ts';
import { CHANGES_STATE } from './changes.ts';
import { CHECKPOINT_STATE } from './checkpoint.ts';
import { DEPOSIT_STATE } from './deposit.ts';
import { EMERGENCY_STATE } from './emergency.ts';
import { ERASURE_STATE } from './erasure.ts';
import { EVIDENCE_STATE } from './evidence.ts';
import { GENERATION_STATE } from './generation.ts';
import { GRANT_STATE } from './grant.ts';
import { INSTITUTION_STATE } from './institution.ts';
import { KEY_REQUEST_STATE } from './key-request.ts';
import { KEYRING_STATE } from './keyring.ts';
import { LOGIN_STATE } from './login.ts';
import { MEMBER_UPDATE_STATE } from './member-update.ts';
import { MEMBERSHIP_STATE } from './membership.ts';
import { NETWORK_KEY_STATE } from './network-key.ts';
import { RESTART_STATE } from './network-restart.ts';
import { PERSON_STATE } from './person.ts';
import { RECORD_STATE } from './record.ts';
import { RESHARING_STATE } from './resharing.ts';
import { RULES_STATE } from './rule-versions.ts';
import { STAND_IN_STATE } from './stand-in.ts';
import { TEAM_STATE } from './team.ts';
import { WITHHOLDING_STATE } from './withholding.ts';

/** Every state entry except those of the counted lists. */
export const STATE = {
  ...PERSON_STATE,
  ...ASSIGNMENT_STATE,
  ...KEYRING_STATE,
  ...GENERATION_STATE,
  ...TEAM_STATE,
  ...CARE_STATE,
  ...RECORD_STATE,
  ...CHANGES_STATE,
  ...CHECKPOINT_STATE,
  ...GRANT_STATE,
  ...WITHHOLDING_STATE,
  ...ACCOUNT_STATE,
  ...STAND_IN_STATE,
  ...ERASURE_STATE,
  ...INSTITUTION_STATE,
  ...DEPOSIT_STATE,
  ...EMERGENCY_STATE,
  ...ALERT_STATE,
  ...LOGIN_STATE,
  ...EVIDENCE_STATE,
  ...MEMBERSHIP_STATE,
  ...MEMBER_UPDATE_STATE,
  ...RESHARING_STATE,
  ...NETWORK_KEY_STATE,
  ...KEY_REQUEST_STATE,
  ...RULES_STATE,
  ...RESTART_STATE,
  ...AUDIT_STATE,
};

/** The key of each kind of entry in the ledger's state, for `client.read`. */
export const stateKeys = Object.fromEntries(Object.entries(STATE).map(([name, { key }]) => [name, key])) as {
  readonly [Name in keyof typeof STATE]: (typeof STATE)[Name]['key'];
};
