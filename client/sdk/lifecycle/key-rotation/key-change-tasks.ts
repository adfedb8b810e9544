/** The tasks that a person cannot complete alone after a key change, and who can help. */
import { equalBytes, personIdOf } from '#crypto';
import {
  isClaimedByCard,
  presentMembers,
  readCare,
  readPerson,
  readRecoverySharing,
  readTeam,
  runningPeriods,
} from '#consensus/ledger';
import { ClientError } from '#node/api';
import type { PhrClient } from '../phr-client.ts';
import { uniqueIds } from '../../network/collections.ts';
import type { Keyrings } from '../../keys/keyring/keyring.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import { readableProfile } from '../../people/registration/readable-profile.ts';
import { onePerShare, readShareStates } from '../../records/sharing/given-shares.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { mapConcurrently } from '../../network/transport/concurrency.ts';
import {
  findOutdatedRecords,
  findOutdatedTeams,
  patientsInCharge,
  type KeyChange,
  hasUsableDeposit,
} from './key-change-state.ts';
import { hasSuspendedHolder, readKeyHolders } from '../../keys/keyring/key-holders.ts';

/**
 * Something that is left to do after a change of keys. `helpers` are the people who can do it.
 * - `own-record`: her record is locked. Her old recovery code opens it, and so may her deposit, her card or a helper's
 *   `care.giveKeys`.
 * - `record`: the record of a ward or a patient is locked, until she uses her old code or deposit, or gets the keys again.
 * - `newer-records`: a record opens, except for what was written while she was locked out. A helper's next write or sign-in
 *   repairs that.
 * - `team`: the recovery ended her membership, and a lead must add her again.
 * - `team-key`: her former keys still open the team's key, until a lead calls `teams.renewKey`.
 * - `share`: a share was made for her former keys, and must be given again.
 * - `profile`: she cannot read her own details, until an administrator saves them with `people.correct`.
 * - `applications`: waiting applications were sealed to her former keys, so another administrator must decide them.
 * - `recovery-deposit`: her deposit holds keys that no longer open her record, and she should make a new one.
 */
export type KeyChangeTask = { readonly helpers: readonly Uint8Array[] } & (
  | {
      readonly kind: 'own-record';
      readonly hasDeposit: boolean;
      /** True if the patient's card consented to the claim, so `cards.claimKeys` works. */
      readonly canUseCard: boolean;
      /** True if nobody has the keys and no team cares for the patient, so `recoveries.startAnew` works. */
      readonly canStartAnew: boolean;
      /** @internal */
      readonly hasSuspendedHolder: boolean;
    }
  | { readonly kind: 'record' | 'newer-records'; readonly patient: Uint8Array }
  | { readonly kind: 'team' | 'team-key'; readonly team: Uint8Array }
  | { readonly kind: 'share'; readonly grant: Uint8Array; readonly patient: Uint8Array }
  | { readonly kind: 'profile' | 'applications' | 'recovery-deposit' }
);

/** See `Rotation.remaining`. */
export async function listKeyChangeTasks(
  client: PhrClient,
  keyrings: Keyrings,
  change: KeyChange,
  options: CallOptions,
): Promise<KeyChangeTask[]> {
  const finders = [ownRecordTasks, recordTasks, teamTasks, shareTasks, profileTasks, applicationTasks];
  const found = finders.map((find) => find(client, change, options));
  return (await Promise.all([...found, gapTasks(client, keyrings, change, options)])).flat();
}

/**
 * Finds the generations that began between a recovery and its proof, which former keys do not open.
 * `care.giveKeys` leaves no such gap.
 */
async function gapTasks(
  client: PhrClient,
  keyrings: Keyrings,
  change: KeyChange,
  options: CallOptions,
): Promise<KeyChangeTask[]> {
  if (!change.isRecovery || !change.hasPreviousKeys) return [];
  const { id } = client.keys;
  const own = change.role === 'patient' && !change.isOwnRecordLocked ? [id] : [];
  const gaps = await mapConcurrently(
    [...own, ...(await patientsInCharge(client, change, options))],
    async (patient) => {
      const keyring = await keyrings.load(patient, options).catch((error: unknown) => {
        // A record that cannot be opened at all is already reported as locked or pending.
        if (
          error instanceof ClientError &&
          (error.code === 'record-invalid' || error.api?.code === 'block-unavailable')
        )
          return undefined;
        throw error;
      });
      const { hasGap = false, serial, ledgerSerial } = keyrings.status(patient);
      return keyring?.seeds.length && (hasGap || serial < ledgerSerial) ? [patient] : [];
    },
  );
  return await followState(
    client,
    (get, block) =>
      gaps.flat().map((patient) => ({
        kind: 'newer-records' as const,
        patient,
        helpers: readKeyHolders(get, patient, id, block),
      })),
    options,
  );
}

type TaskFinder = (client: PhrClient, change: KeyChange, options: CallOptions) => Promise<KeyChangeTask[]>;

const ownRecordTasks: TaskFinder = async (client, change, options) => {
  const { id } = client.keys;
  const { hasDeposit, isUsable, canUseCard, hasTeam, isHeld } = await followState(
    client,
    (get, { timeMs }) => ({
      // An outdated deposit counts here, because it may still open the older records.
      hasDeposit: readRecoverySharing(get, id)?.endedHeight === null,
      isUsable: hasUsableDeposit(get, id),
      canUseCard: isClaimedByCard(get, id),
      isHeld: change.isOwnRecordLocked && hasSuspendedHolder(get, id, timeMs),
      hasTeam: runningPeriods(readCare(get, id), timeMs).some(({ scope }) => scope === 'full'),
    }),
    options,
  );
  if (!change.isOwnRecordLocked)
    return hasDeposit && !isUsable ? [{ kind: 'recovery-deposit', helpers: [id] }] : [];
  const helpers = await client.recoveries.helpers(id, options);
  const canStartAnew = helpers.length === 0 && !isHeld && !hasTeam;
  return [{ kind: 'own-record', helpers, hasDeposit, canUseCard, canStartAnew, hasSuspendedHolder: isHeld }];
};

const recordTasks: TaskFinder = async (client, change, options) => {
  const locked = (await findOutdatedRecords(client, change, options)).filter(({ isOpen }) => !isOpen);
  return await followState(
    client,
    (get, block) =>
      locked.map(({ patient }) => ({
        kind: 'record' as const,
        patient,
        helpers: readKeyHolders(get, patient, client.keys.id, block),
      })),
    options,
  );
};

const teamTasks: TaskFinder = async (client, change, options) => {
  const teams = await findOutdatedTeams(client, change, options);
  if (teams.length === 0) return [];
  const administrators = await otherAdministrators(client, change, options);
  return await followState(
    client,
    (get) =>
      teams.map(({ team, isMember }) => {
        const leads = presentMembers(get, readTeam(get, team))
          .filter(({ isLead, person }) => isLead && readPerson(get, person)?.status === 'active')
          .map(({ person }) => person)
          .filter((person) => !equalBytes(person, client.keys.id));
        // Without another lead, two administrators must name one.
        const helpers = leads.length > 0 ? leads : administrators;
        return { kind: isMember ? ('team-key' as const) : ('team' as const), team, helpers };
      }),
    options,
  );
};

/** A share is not listed once the same patient's record has been shared with this person again. */
const shareTasks: TaskFinder = async (client, _, options) => {
  const [grants, { time }] = await Promise.all([
    client.sharing.currentReceived(options),
    client.head(options),
  ]);
  const stateOf = await readShareStates(client, grants, options, time);
  const running = grants.filter((grant) => stateOf(grant) === 'running');
  const lost = grants.filter(
    (grant) =>
      stateOf(grant) === 'keys-changed' && !running.some(({ patient }) => equalBytes(patient, grant.patient)),
  );
  return onePerShare(lost).map(({ id: grant, patient, issuer }) => ({
    kind: 'share',
    grant,
    patient,
    helpers: uniqueIds([issuer, patient]),
  }));
};

const profileTasks: TaskFinder = async (client, change, options) => {
  const self = change.role === 'patient' ? await client.people.myself(options) : undefined;
  if (!self?.profile || (await readableProfile(client, self, options)) !== null) return [];
  return [{ kind: 'profile', helpers: await otherAdministrators(client, change, options) }];
};

const applicationTasks: TaskFinder = async (client, change, options) => {
  if (change.role !== 'administrator') return [];
  const [waiting, moving] = await Promise.all([
    client.people.waiting(change.home, options),
    client.people.moving(change.home, options),
  ]);
  const applications = [
    ...waiting.map(({ profile, registeredHeight: height }) => ({ profile, height })),
    ...moving,
  ];
  if (applications.every(({ profile, height }) => profile === null || change.hasKeysOf(height))) return [];
  return [{ kind: 'applications', helpers: await otherAdministrators(client, change, options) }];
};

async function otherAdministrators(
  client: PhrClient,
  { home }: KeyChange,
  options: CallOptions,
): Promise<Uint8Array[]> {
  const institution = (await client.consortium.roster(options)).find(({ id }) => equalBytes(id, home));
  return (institution?.activeAdministrators ?? [])
    .map(personIdOf)
    .filter((id) => !equalBytes(id, client.keys.id));
}
