/** Enrols a patient at the desk; see `Cards.enrol`. Loaded on demand. */
import { deriveCardKeys, derivePersonKeys, encodeCard, equalBytes, recordIdOf } from '#crypto';
import { findMember, isEnrolling, readCare, readWriters, standing, STATE, type Get } from '#consensus/ledger';
import { ClientError, errorFor } from '#node/api';
import type { Keyrings } from '../../keys/keyring/keyring.ts';
import { readTeamRoster } from '../../keys/team-keys/team-roster.ts';
import type { Connection } from '../../network/connection.ts';
import { readProfileReaders } from '../../network/consortium/roster.ts';
import { followState } from '../../network/ledger/follow-state.ts';
import type { Submitted } from '../../network/ledger/submission.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { tolerateFailure } from '../../network/transport/tolerate-failure.ts';
import { readFindability, registerFindable } from '../../people/registration/findable.ts';
import type { Findability } from '../../people/registration/identity-matching.ts';
import { completeProfile, profileBlock, type Profile } from '../../people/registration/profile.ts';
import { enrolledResource, OWNER_RECORD, ownerResource } from '../../records/patient/owner-resource.ts';
import type { Records } from '../../records/store/records.ts';
import { resourceRecord } from '../../records/store/resource-record.ts';
import type { EnrolInit, EnrolledPatient } from '../cards.ts';
import type { TeamworkClient } from '../teamwork-client.ts';
import { detailsOf } from './patient-details.ts';
import { forgettingAfterEnrolment, recordAnswer } from './reception.ts';
import type { RosterEntries } from './roster-entries.ts';
import { latestStayEnd, wasEnrolledForStay } from './stays.ts';

interface EnrolmentParts {
  readonly connection: Connection;
  readonly keyrings: Keyrings;
  readonly records: Records;
  readonly roster: RosterEntries;
  readonly teams: TeamworkClient['teams'];
}

export async function enrolPatient(
  parts: EnrolmentParts,
  init: EnrolInit,
  options: CallOptions,
): Promise<EnrolledPatient> {
  const { connection, keyrings, roster } = parts;
  const { backend, blocks, chainId, state, submission } = connection;
  const { team, emergency, stay = false, identifiers, cardRoot = backend.random(32) } = init;
  if (cardRoot.length !== 32) throw new ClientError('input-invalid', { what: 'cardRoot' });
  if (typeof emergency !== 'boolean')
    throw new ClientError('input-invalid', { what: 'emergency must be true or false' });
  if (typeof stay !== 'boolean' && !Number.isSafeInteger(stay?.untilMs))
    throw new ClientError('input-invalid', { what: 'stay must be true, false or { untilMs }' });
  const profile = completeProfile(init.profile);
  const { id: patient, publicKeys: card } = deriveCardKeys(backend, cardRoot);
  let found: Findability;
  if ((await state.entry(STATE.person, patient, options)) === undefined) {
    const { publicKeys: standIn } = derivePersonKeys(backend, backend.random(32));
    const home = (await state.entry(STATE.team, team, options))?.home;
    const administrators = home && (await readProfileReaders(connection, home, options));
    if (administrators === undefined) throw new ClientError('not-found', { what: 'team' });
    await renewDueKey(parts, team, options);
    const block = profileBlock(connection, {
      role: 'patient',
      administrators,
      profile,
      about: { id: patient, keys: standIn },
    });
    const stored = await blocks.putRaw(block, options);
    const terms = { patient, card, seal: standIn.seal, profile: stored, team, emergency };
    const submit = async (tags: readonly Uint8Array[]): Promise<Submitted> => {
      const body = { ...terms, identifiers: tags };
      if (stay === false) return await submission.submit('person.enrol', body, options);
      const untilMs = stay === true ? await latestStayEnd(connection, options) : stay.untilMs;
      return await submission.submit('person.enrol-stay', { ...body, untilMs }, options);
    };
    const { matches, unchecked, limit, isYearOnly, isFindable } = await registerFindable(
      connection,
      { patient, profile, identifiers },
      submit,
      options,
    );
    found = { matches, unchecked, ...(limit && { limit }), ...(isYearOnly && { isYearOnly }), isFindable };
  } else {
    const term = await followState(state, (get) => changedTerm(get, patient, init), options);
    if (term) throw new ClientError('input-invalid', { what: `${term} differs from the first attempt` });
    found = await readFindability(connection, patient, options);
  }
  // The desk's right to record her answer ends with her first keys.
  if (init.alertEmails !== undefined) await recordAnswer(connection, patient, init.alertEmails, options);
  await forgettingAfterEnrolment(
    connection,
    keyrings,
    patient,
    () => writeName(parts, patient, profile, options),
    options,
  );
  await roster.update([{ patient, details: detailsOf(ownerResource(patient, profile)) }], options);
  return { patient, card: encodeCard(chainId, patient, cardRoot), ...found };
}

/** While a team's key is due, as after a restore, no name reaches its list. Only a lead can renew it. */
async function renewDueKey(
  { connection, teams }: EnrolmentParts,
  team: Uint8Array,
  options: CallOptions,
): Promise<void> {
  const { keys, state } = connection;
  const isDue = await followState(
    state,
    (get) => findMember(get, team, keys.id)?.isLead && readTeamRoster(get, team, [])?.needsNewKey,
    options,
  );
  if (isDue) await teams.renewKey(team, options).catch(tolerateFailure(options));
}

/** Starts the patient's first generation and writes her name under it, unless an earlier attempt did. */
async function writeName(
  { connection, keyrings, records }: EnrolmentParts,
  patient: Uint8Array,
  profile: Profile,
  options: CallOptions,
): Promise<void> {
  const { keys, state } = connection;
  const { hasWritten, isCarer, isDesk } = await followState(
    state,
    (get, block) => ({
      hasWritten: readWriters(get, patient).some((id) => equalBytes(id, keys.id)),
      isCarer: standing(get, patient, keys.id, block).scope === 'full',
      isDesk: isEnrolling(get, patient, keys.id, block.timeMs),
    }),
    options,
  );
  // Front-desk staff outside the team cannot search for the name. They write nothing else, so any earlier
  // write must have been the name.
  if (hasWritten && !isCarer) return;
  if (!(isCarer || isDesk) || (await keyrings.loadToSeal(patient, options)).seeds.length === 0)
    throw errorFor('enrolment-unfinished');
  const { hit, nonce } = await records.named({ patient, ...OWNER_RECORD }, options);
  const [own] = await records.anchored([recordIdOf(patient, keys.id, nonce)], options);
  if (hit === undefined && own === undefined)
    await records.upload(
      { patient, records: [{ ...resourceRecord(enrolledResource(patient, profile)), nonce }] },
      options,
    );
}

/** The term in which a repeated enrolment differs from the first. Terms that have changed since are not compared. */
function changedTerm(
  get: Get,
  patient: Uint8Array,
  { stay = false, team, emergency }: EnrolInit,
): string | undefined {
  const [care, enrolled] = [readCare(get, patient), STATE.person.read(get, patient)?.registeredHeight];
  if (wasEnrolledForStay(get, patient) !== (stay !== false)) return 'stay';
  if (care.periods.some((one) => one.height === enrolled && !equalBytes(one.team, team))) return 'team';
  // Switching emergency access off leaves no height, so only a refusal can be compared.
  return !emergency && care.emergency !== null && care.emergencyHeight === enrolled ? 'emergency' : undefined;
}
