/** One patient's care periods: the teams involved, admission and referral. */
import { DAY_MS } from '#base';
import { equalBytes, toHex, type Scope } from '#crypto';
import { openEmergencyOf, type CarePeriod } from '#consensus/ledger';
import { followState, withView, writeOwnerOnce } from '#client/sdk';
import { parseHexId } from '../directory.ts';
import { requireInCharge } from '../record/chart-access.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';
import { listOwnTeams, teamRow } from './teams.ts';

const END_WARNING_MS = 7 * DAY_MS;

export const isEndingSoon = ({ untilMs }: Pick<CarePeriod, 'untilMs'>): boolean =>
  untilMs !== null && untilMs - Date.now() < END_WARNING_MS;

export async function getCare(context: WorkerContext, input: { patient: string }) {
  const { client, patient, options, isSummary, grounds, acts } = await requireInCharge(
    context,
    input.patient,
  );
  const [care, notices, emergency] = await Promise.all([
    client.carePeriods.of(patient, options),
    client.alerts.notices(patient, options),
    followState(client, (get, { timeMs }) => openEmergencyOf(get, patient, client.keys.id, timeMs), options),
  ]);
  const teams = await client.teams.find(
    care.periods.map(({ team }) => team),
    options,
  );
  const { closure } = care;
  const canRefer = acts.includes('refer') && closure === null;
  const narrow = canRefer ? care.periods.find(({ scope }) => scope === 'summary') : undefined;
  const periods = care.periods.flatMap((period) => {
    const team = teams.find(({ id }) => equalBytes(id, period.team));
    const { scope, untilMs } = period;
    return team ? { ...teamRow(client, team), scope, untilMs, isEnding: isEndingSoon(period) } : [];
  });
  const ownTeams = emergency && isSummary ? await listOwnTeams(context) : [];
  return {
    patient: input.patient,
    periods,
    closure: closure && { reason: closure.reason, survivor: closure.survivor && toHex(closure.survivor) },
    isHomeDoctor: grounds.includes('home-doctor'),
    canRefer,
    /** When a referral by this user would end. Null unless it could replace a team's summary scope. */
    referralUntilMs: narrow ? await client.carePeriods.latestEnd(patient, narrow.team, options) : null,
    canConsent: acts.includes('consent'),
    canBar: acts.includes('end-access'),
    hasNotices: notices.isOn,
    /** The teams to which a doctor with an open emergency access can admit the patient. */
    emergencyTeams: ownTeams.filter((team) => !periods.some(({ id }) => id === team.id)),
  };
}

/** Admits the card's holder, unless the team is already the home team, and returns the patient's id. */
export async function admit(context: WorkerContext, input: { team: string; card: string }): Promise<string> {
  const { client, options } = callerOf(context);
  const [team, card] = [parseHexId(input.team), input.card.trim()];
  const checking = withView(options);
  const patient = await client.cards.patientOf(card, checking);
  const { periods } = await client.carePeriods.of(patient, checking);
  if (!periods.some((period) => period.untilMs === null && equalBytes(period.team, team)))
    await client.carePeriods.admit({ card, team }, options);
  return toHex(patient);
}

export type ReferralKind = Scope | 'home';

/**
 * Opens care as a referring doctor, the patient or a guardian. Without `kind`, the team gets the widest scope
 * that it is allowed.
 */
export async function refer(
  context: WorkerContext,
  input: { patient: string; team: string; kind?: ReferralKind; card?: string },
): Promise<{ height: number }> {
  const { client, options } = callerOf(context);
  const ids = { patient: parseHexId(input.patient), team: parseHexId(input.team) };
  const card = input.card?.trim();
  // A team cannot read the patient's profile, so the name must be in the record.
  if (equalBytes(ids.patient, client.keys.id)) await writeOwnerOnce(client, ids.patient, options);
  const { height } =
    input.kind === 'home'
      ? await client.carePeriods.setHomeTeam({ ...ids, ...(card ? { card } : {}) }, options)
      : await client.carePeriods.open({ ...ids, ...(input.kind && { scope: input.kind }) }, options);
  return { height };
}
