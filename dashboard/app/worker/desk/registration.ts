/** A patient's card, account and closure, and what the signed-in member of staff may do about them. */
import { cardIdOf, decodeCard, deriveCardKeys, equalBytes, toHex } from '#crypto';
import {
  homeTeamDoctors,
  objectorsOf,
  readCare,
  readPerson,
  runningPeriods,
  standing,
  wasGivenKeys,
} from '#consensus/ledger';
import { objectsOf } from '#client/clinical';
import { ClientError, errorFor, followState, isOwner } from '#client/sdk';
import { institutionDisplayName, ownPerson, parseHexId } from '../directory.ts';
import { requireInCharge } from '../record/chart-access.ts';
import { loadPatientIdentity } from '../record/patient-identity.ts';
import { callerOf, transaction, type WorkerContext } from '../rpc/context.ts';
import { teamRow } from '../team/teams.ts';

export async function getRegistration(context: WorkerContext, input: { patient: string }) {
  const { client, options } = callerOf(context);
  const patient = parseHexId(input.patient);
  const me = await ownPerson(client, options);
  const isMe = (id: Uint8Array): boolean => equalBytes(id, me.id);
  const { person, care, periods, hasKeys, isHomeDoctor, isObjector, mayRestore } = await followState(
    client,
    (get, { timeMs, height }) => ({
      mayRestore: standing(get, patient, me.id, { timeMs, height }).acts.has('restore-keys'),
      person: readPerson(get, patient),
      care: readCare(get, patient),
      periods: runningPeriods(readCare(get, patient), timeMs),
      hasKeys: wasGivenKeys(get, patient, patient, timeMs),
      isHomeDoctor: homeTeamDoctors(get, patient, timeMs).some(isMe),
      isObjector: objectorsOf(get, patient, timeMs).some(isMe),
    }),
    options,
  );
  if (person?.role !== 'patient') throw new ClientError('not-found', { what: 'person' });
  const admissions = periods.filter(({ card, untilMs }) => card !== null && untilMs !== null);
  const [teams, acts] = await Promise.all([
    client.teams.find(
      admissions.map(({ team }) => team),
      options,
    ),
    client.teams.pending(person.home, options),
  ]);
  const pending = acts.filter(({ body }) => 'patient' in body && equalBytes(body.patient, patient));
  const isOurs = equalBytes(person.home, me.home);
  const isRepresented = !hasKeys && care.closure === null && periods.some(({ untilMs }) => untilMs === null);
  return {
    patient: input.patient,
    home: institutionDisplayName(client, person.home),
    account: hasKeys ? ('own' as const) : care.enrolment ? ('unclaimed' as const) : ('locked' as const),
    hasCard: care.card !== null,
    hasEmergencyAccess: care.emergency !== null,
    closure: care.closure?.reason ?? null,
    /** Running care that one of her cards opened. */
    admissions: admissions.flatMap(({ team, consentedAtMs }) =>
      teams
        .filter(({ id }) => equalBytes(id, team))
        .map((one) => ({ ...teamRow(client, one), consentedAtMs })),
    ),
    isCardPending: care.card === null && pending.some(({ kind }) => kind === 'card.set'),
    isClosurePending: pending.some(({ kind }) => kind === 'person.close'),
    canBlock: isOurs || isObjector,
    canIssue: isRepresented && isOurs && me.role === 'administrator',
    /** Her recovered or claimed account waits for the keys, and the reader can give them. */
    canGiveKeys: !hasKeys && care.enrolment === null && mayRestore,
    /** A doctor of her home team speaks for her while she has no keys. */
    speaksForHer: isRepresented && isHomeDoctor,
  };
}

/** Makes a replacement card, with the check letters that the approving doctor will see. */
export async function issueCard(context: WorkerContext, { patient }: { patient: string }) {
  const { client, options } = callerOf(context);
  const { card } = await client.cards.issue(parseHexId(patient), options);
  const decoded = decodeCard(client.chainId, card);
  if (typeof decoded === 'string') throw errorFor('card-unreadable');
  return {
    card,
    letters: toHex(cardIdOf(deriveCardKeys(client.backend, decoded.root).publicKeys)).slice(0, 8),
  };
}

/** Names both records of a suspected duplicate. `survivor` is an account number or a card. */
export async function compareRecords(context: WorkerContext, input: { patient: string; survivor: string }) {
  const { client, options } = callerOf(context);
  const isNumber = /^[0-9a-f]{64}$/.test(input.survivor);
  const survivor = isNumber ? input.survivor : toHex(await client.cards.patientOf(input.survivor, options));
  if (survivor === input.patient) throw errorFor('same-record');
  const describe = async (id: string) => {
    const chart = await requireInCharge(context, id).catch((error: unknown) => {
      if (error instanceof ClientError && error.code === 'no-access') return undefined;
      throw error;
    });
    if (chart === undefined || chart.isSummary) throw errorFor('survivor-locked');
    return { id, ...(await loadPatientIdentity(chart)) };
  };
  return { duplicate: await describe(input.patient), survivor: await describe(survivor) };
}

/** Corrects the name and date of birth in the chart, or adds them after an enrolment that was cut short. */
export const setChartName = transaction(
  async (
    { client, options },
    { patient: id, family, given, birthDate }: Record<'patient' | 'family' | 'given' | 'birthDate', string>,
  ) => {
    const patient = parseHexId(id);
    // This starts her first generation if the desk did not.
    await client.care.renewKeys(patient, options);
    const { resources, hits } = await client.searchResources(
      { patient, type: 'Patient', categories: ['demographics'] },
      options,
    );
    const index = resources.findIndex((resource) => isOwner(resource, patient));
    const [stored, amends] = [resources[index], hits[index]];
    const otherNames = objectsOf(stored?.['name']).filter(({ use }) => use !== 'official');
    const name = [{ use: 'official', family: family.trim(), given: [given.trim()] }, ...otherNames];
    return await client.createResource(
      { resourceType: 'Patient', id, ...stored, name, birthDate },
      { ...options, patient, ...(amends && { amends }) },
    );
  },
);
