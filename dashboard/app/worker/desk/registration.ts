/** A patient's card, account and closure, and what the signed-in member of staff may do about them. */
import { decodeCard, deriveCardKeys, equalBytes, toHex } from '#crypto';
import {
  CONSORTIUM,
  duplicatesOf,
  hasLeftNetwork,
  isInFirstStay,
  isSameId,
  needsHomeApproval,
  readCare,
  readPerson,
  readTeam,
  RULES,
  rulesAt,
  runningPeriods,
  standing,
  worksFor,
  type Get,
  type Moment,
  type Team,
} from '#consensus/ledger';
import { formerNames, objectsOf, withFormerSurnames } from '#client/clinical';
import { ClientError, errorFor, followState, isOwner, type CallOptions, type PhrClient } from '#client/sdk';
import { institutionDisplayName, ownPerson, parseHexId } from '../directory.ts';
import { requireInCharge } from '../record/chart-access.ts';
import { loadPatientIdentity } from '../record/patient-identity.ts';
import { callerOf, transaction, type WorkerContext } from '../rpc/context.ts';
import { listOwnTeams, lookUpTeams, teamRow } from '../team/teams.ts';
import { tryActivateCard } from './home-notices.ts';

const WAKING_RULES = { open: RULES.singleStays, death: RULES.wakeAfterDeath, duplicate: RULES.reopening };

export async function getRegistration(context: WorkerContext, input: { patient: string }) {
  const { client, options } = callerOf(context);
  const patient = parseHexId(input.patient);
  const me = await ownPerson(client, options);
  const { person, care, periods, isAtOurDesk, hasKeys, mine, rules, homeTeam, duplicates, needsApproval } =
    await followState(
      client,
      (get, block) => ({
        person: readPerson(get, patient),
        care: readCare(get, patient),
        periods: runningPeriods(readCare(get, patient), block.timeMs),
        isAtOurDesk: runningPeriods(readCare(get, patient), block.timeMs).some(
          ({ team, scope }) => scope === 'full' && worksFor(get, team, me.id),
        ),
        hasKeys: standing(get, patient, patient, block).hasKeys,
        rules: rulesAt(get, block.height + 1),
        homeTeam: readHomeTeam(get, patient, block),
        needsApproval:
          needsHomeApproval(get, patient, block) && !isInFirstStay(get, patient, me.id, block.timeMs),
        duplicates: duplicatesOf(get, patient).map((id) => toHex(id)),
        mine: standing(get, patient, me.id, block),
      }),
      options,
    );
  if (person?.role !== 'patient') throw new ClientError('not-found', { what: 'person' });
  const admissions = periods.filter(({ card, untilMs }) => card !== null && untilMs !== null);
  const [teams, acts, card, stay, devices] = await Promise.all([
    client.teams.find(
      admissions.map(({ team }) => team),
      options,
    ),
    client.teams.pending(person.home, options),
    mine.acts.has('read')
      ? tryActivateCard({ client, options }, patient)
      : client.cards.status(patient, options),
    describeStay(context, patient, { hasCard: care.card !== null, mayRefer: mine.acts.has('refer') }),
    mine.acts.has('devices') ? connectedDevices(client, patient, options) : [],
  ]);
  const pending = acts.filter(({ body }) => 'patient' in body && equalBytes(body.patient, patient));
  const isOpen = care.closure === null;
  const isHomeDoctor = homeTeam !== undefined && mine.grounds.includes('home-doctor');
  const handover = !isOpen && isHomeDoctor ? await describeHandover(context, homeTeam, rules) : null;
  const isLeftBehind =
    isOpen && homeTeam?.hasLeft === true && care.enrolment !== null && mine.acts.has('refer');
  const departedTeam = isLeftBehind
    ? await describeDepartedTeam(context, { isOurs: equalBytes(person.home, me.home), rules })
    : null;
  return {
    patient: input.patient,
    home: institutionDisplayName(client, person.home),
    account: hasKeys ? ('own' as const) : care.enrolment ? ('unclaimed' as const) : ('locked' as const),
    card: { ...card, letters: care.card && lettersOf(care.card) },
    stay,
    /** Null unless her institution must approve the user's team as her home team. */
    homeApproval: needsApproval
      ? {
          isPending: pending.some(
            ({ kind, body }) =>
              kind === 'care.home' &&
              isSameId(care.card, body.card) &&
              stay?.homeTeams.some(({ id }) => id === toHex(body.team)),
          ),
        }
      : null,
    /** The rules version that the members must adopt before a dormant team can be woken; null if they have. */
    wakingNeedsRules: missingRules(rules, WAKING_RULES[care.closure?.reason ?? 'open']),
    handover,
    departedTeam,
    canChangeDetails:
      isOpen &&
      rules >= RULES.deskDetails &&
      (isAtOurDesk ||
        mine.acts.has('read') ||
        (me.role === 'administrator' && equalBytes(me.home, person.home))),
    canOpen: mine.acts.has('read'),
    hasEmergencyAccess: care.emergency !== null,
    closure: care.closure?.reason ?? null,
    duplicates,
    /** The number of connected devices and apps, if the user may disconnect them. */
    devices: devices.length,
    /** Active care periods that were opened with one of the patient's cards. */
    admissions: admissions.flatMap(({ team, consentedAtMs }) =>
      teams
        .filter(({ id }) => equalBytes(id, team))
        .map((one) => ({
          ...teamRow(client, one),
          consentedAtMs,
          canBar: isOpen && mine.acts.has('end-access') && toHex(team) !== stay?.team.id,
        })),
    ),
    isCardPending: care.card === null && pending.some(({ kind }) => kind === 'card.set'),
    isClosurePending: pending.some(({ kind }) => kind === 'person.close'),
    canBlock: equalBytes(person.home, me.home) || mine.acts.has('object'),
    /** Whether the user, as a home team doctor, acts for a patient who has no keys. */
    speaksForHer: isOpen && !hasKeys && mine.grounds.includes('home-doctor'),
    canGiveKeys: !hasKeys && care.enrolment === null && mine.acts.has('restore-keys'),
  };
}

const missingRules = (inForce: number, needed: number): number | null => (inForce < needed ? needed : null);

function readHomeTeam(get: Get, patient: Uint8Array, block: Moment) {
  const [period] = runningPeriods(readCare(get, patient), block.timeMs).filter(
    ({ untilMs }) => untilMs === null,
  );
  const team = period && readTeam(get, period.team);
  return team && { successor: team.successor, hasLeft: hasLeftNetwork(get, team.home, block) };
}

/** A closed record can go only to the home team's named successor. Null if it has none. */
async function describeHandover(
  context: WorkerContext,
  { successor }: Pick<Team, 'successor'>,
  rules: number,
) {
  if (successor === null) return null;
  const { client, options } = callerOf(context);
  const teamOf = await lookUpTeams(client, [successor], options);
  return { successor: teamOf(successor), needsVote: rules < RULES.reopening };
}

/** Only the patient's own institution can replace a home team that has left the network, so she may have to move first. */
async function describeDepartedTeam(
  context: WorkerContext,
  { isOurs, rules }: { isOurs: boolean; rules: number },
) {
  const step =
    rules < RULES.handedMoves ? ('vote' as const) : isOurs ? ('choose' as const) : ('move' as const);
  const own = step === 'choose' ? await listOwnTeams(context) : [];
  return { step, homeTeams: own.filter(({ scope }) => scope === 'full') };
}

const connectedDevices = async (client: PhrClient, patient: Uint8Array, options: CallOptions) =>
  (await client.care.devices(patient, options)).filter(({ status }) => status === 'active');

/** Disconnects all of a patient's devices and apps. Repeating it finishes an interrupted call. */
export async function disconnectDevices(
  { client, options }: ReturnType<typeof callerOf>,
  patient: Uint8Array,
): Promise<{ height: number }> {
  for (const { id } of await connectedDevices(client, patient, options))
    await client.care.revokeDevice(id, options);
  return await client.head(options);
}

/** Returns null unless the patient was enrolled for a single stay and still has no home team. */
async function describeStay(
  context: WorkerContext,
  patient: Uint8Array,
  { hasCard, mayRefer }: { hasCard: boolean; mayRefer: boolean },
) {
  const { client, options } = callerOf(context);
  const stay = await client.cards.stay(patient, options);
  if (stay === undefined) return null;
  const isDoctor = context.signedIn().person.role === 'doctor';
  const [teamOf, acts, own] = await Promise.all([
    lookUpTeams(client, [stay.team], options),
    client.teams.pending(CONSORTIUM, options),
    isDoctor ? listOwnTeams(context) : [],
  ]);
  const team = teamOf(stay.team);
  const needsWaking = stay.isDormant && !hasCard;
  const isWakePending =
    needsWaking &&
    acts.some(
      ({ kind, body }) =>
        kind === 'care.extend' && equalBytes(body.patient, patient) && equalBytes(body.team, stay.team),
    );
  return {
    team,
    isDormant: stay.isDormant,
    isWakePending,
    canWake: needsWaking && !isWakePending && own.some(({ id }) => id === team.id),
    /** The user's teams that can become the home team, excluding the ward where the patient is staying. */
    homeTeams: hasCard && mayRefer ? own.filter(({ id, scope }) => scope === 'full' && id !== team.id) : [],
  };
}

/** The check letters that a doctor and an administrator compare to confirm that they mean the same card. */
export const lettersOf = (card: Uint8Array): string => toHex(card).slice(0, 8);

/** Makes a replacement card, with the check letters that the approving administrator will see. */
export async function issueCard(context: WorkerContext, { patient }: { patient: string }) {
  const { client, options } = callerOf(context);
  const { card } = await client.cards.issue(parseHexId(patient), options);
  const decoded = decodeCard(client.chainId, card);
  if (typeof decoded === 'string') throw errorFor('card-unreadable');
  return {
    card,
    letters: lettersOf(deriveCardKeys(client.backend, decoded.root).id),
  };
}

/** Names both records of a suspected duplicate, by their hex ids. */
export async function compareRecords(
  context: WorkerContext,
  { patient, survivor }: { patient: string; survivor: string },
) {
  if (survivor === patient) throw errorFor('same-record');
  const describe = async (id: string) => {
    const chart = await requireInCharge(context, id).catch((error: unknown) => {
      if (error instanceof ClientError && error.code === 'no-access') return undefined;
      throw error;
    });
    if (chart === undefined || chart.isSummary) throw errorFor('survivor-locked');
    return { id, ...(await loadPatientIdentity(chart)) };
  };
  return { duplicate: await describe(patient), survivor: await describe(survivor) };
}

/** Corrects the name and date of birth in the chart, or adds them after an enrolment that was cut short. */
export const setChartName = transaction(
  async (
    { client, options },
    { patient: id, family, given, birthDate }: Record<'patient' | 'family' | 'given' | 'birthDate', string>,
  ) => {
    const patient = parseHexId(id);
    // This creates the patient's first key generation if the desk did not.
    await client.care.renewKeys(patient, options);
    const { resources, hits } = await client.searchResources(
      { patient, type: 'Patient', categories: ['demographics'] },
      options,
    );
    const index = resources.findIndex((resource) => isOwner(resource, patient));
    const [stored, amends] = [resources[index], hits[index]];
    const { text: _narrative, ...kept }: Record<string, unknown> = stored ?? {};
    const names = objectsOf(kept['name']);
    const { prefix, suffix } = names.find(({ use }) => use === 'official') ?? {};
    const otherNames = names.filter((one) => one['use'] !== 'official' && !formerNames(kept).includes(one));
    const name = withFormerSurnames(kept, [
      { use: 'official', family: family.trim(), given: [given.trim()], prefix, suffix },
      ...otherNames,
    ]);
    return await client.createResource(
      { resourceType: 'Patient', id, ...kept, name, birthDate },
      { ...options, patient, ...(amends && { amends }) },
    );
  },
);
