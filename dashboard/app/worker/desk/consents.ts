/**
 * Consent to a claim or a guardian for an unclaimed patient. The desk scans the card, so that no
 * administrator sees it.
 */
import { equalBytes, personIdOf, toHex } from '#crypto';
import { homePeriods, readPerson, RULES, rulesAt, worksFor } from '#consensus/ledger';
import { followState, type AwaitedConsent } from '#client/sdk';
import { recoveryKeyFingerprint } from '../account/recovery-fingerprint.ts';
import { institutionDisplayName, ownPerson, parseHexId } from '../directory.ts';
import { callerOf, type Caller, type WorkerContext } from '../rpc/context.ts';

/** The desk features that the current rules support. */
export const deskFeatures = ({ client, options }: Caller) =>
  followState(
    client,
    (get, { height }) => ({
      hasStays: rulesAt(get, height + 1) >= RULES.singleStays,
      /**
       * Under these rules, staff record consent given by card, and a card that an administrator has handled
       * is put on hold.
       */
      hasCardRules: rulesAt(get, height + 1) >= RULES.cardHolds,
    }),
    options,
  );

const consentRow = (one: AwaitedConsent) =>
  one.kind === 'claim'
    ? { kind: one.kind, key: toHex(one.subject), letters: recoveryKeyFingerprint(personIdOf(one.keys)) }
    : { kind: one.kind, key: toHex(one.subject), untilMs: one.untilMs };

/**
 * Lists the actions awaiting a patient's consent. `isOurs` is true if the user works for the patient's
 * institution or home team.
 */
export async function listAwaitedConsents(
  context: WorkerContext,
  input: { card: string } | { patient: string },
) {
  const { client, options } = callerOf(context);
  const patient =
    'card' in input ? await client.cards.patientOf(input.card, options) : parseHexId(input.patient);
  const [me, { home, isOfHomeTeam }, awaited] = await Promise.all([
    ownPerson(client, options),
    followState(
      client,
      (get, { timeMs }) => ({
        home: readPerson(get, patient)?.home,
        isOfHomeTeam: homePeriods(get, patient, timeMs).some(({ team }) =>
          worksFor(get, team, client.keys.id),
        ),
      }),
      options,
    ),
    client.cards.awaitedConsents(patient, options),
  ]);
  return {
    patient: toHex(patient),
    home: home ? institutionDisplayName(client, home) : '',
    isOurs: isOfHomeTeam || (home !== undefined && equalBytes(home, me.home)),
    rows: awaited.map(consentRow),
  };
}
