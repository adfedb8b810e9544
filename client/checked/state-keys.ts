import * as sdk from '../index.ts';
import { checked, id, number, text, type Checks } from './checks.ts';

const twoIds = { id, otherId: id };
const numbered = { id, number };

/** The parts of every key that is not made from one id. */
const KEY_PARTS: { readonly [Name in keyof typeof sdk.stateKeys]?: Checks } = {
  rules: {},
  recentUpdates: {},
  formerNodeKeys: {},
  schedule: {},
  newestNetworkKey: {},
  networkRestarts: {},
  reshared: {},
  changesStart: {},
  epoch: { number },
  networkKey: { number },
  keyDealing: { number },
  restartApprovals: { number },
  identifier: twoIds,
  assignment: twoIds,
  openRequest: twoIds,
  rosterEntry: twoIds,
  guardianConsent: twoIds,
  outsideConsent: twoIds,
  teamPatient: twoIds,
  emergencyFor: twoIds,
  evidence: twoIds,
  proposalAbout: twoIds,
  lane: twoIds,
  provisional: twoIds,
  wordsSince: twoIds,
  covered: twoIds,
  guardianRenewal: twoIds,
  markCounts: twoIds,
  invited: twoIds,
  kitSince: numbered,
  generation: numbered,
  teamKey: numbered,
  teamLinks: numbered,
  lockedBoxes: numbered,
  audit: numbered,
  changeBucket: numbered,
  keyring: { ...twoIds, place: text },
  earlierKeyring: { ...twoIds, place: text },
  keyShare: { number, id },
  index: { ...twoIds, thirdId: id },
  mark: { ...twoIds, thirdId: id },
  markPage: { ...twoIds, number, list: text },
};

export const stateKeys = Object.fromEntries(
  Object.entries(sdk.stateKeys).map(([name, key]) => {
    const parts = (Reflect.get(KEY_PARTS, name) as Checks | undefined) ?? { id };
    return [name, (...args: unknown[]): unknown => Reflect.apply(key, undefined, checked(args, parts))];
  }),
) as typeof sdk.stateKeys;
