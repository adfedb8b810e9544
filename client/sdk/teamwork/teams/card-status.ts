/** Reads a card's status and the actions that await its consent. Use these readers with `followState`. */
import {
  coversBox,
  isOutsideConsent,
  isSameId,
  readCare,
  readGuardianships,
  readKitSerial,
  readLockedBoxes,
  readRecovery,
  STATE,
  type Get,
  type Moment,
  type Recovery,
} from '#consensus/ledger';

export interface CardStatus {
  /**
   * `none`: the patient has no card, or it is blocked. `unsealed`: it is approved, but the patient's keys are
   * not sealed to it yet; see `cards.activate`. `held`: an administrator has handled it, so it cannot be used
   * for admission before `heldUntilMs`.
   */
  readonly state: 'none' | 'unsealed' | 'held' | 'active';
  /** The end of a running hold, also while the card is unsealed. */
  readonly heldUntilMs: number | null;
}

/** A claim or a guardian for an unclaimed patient. Pass `subject` to `cards.consent`. */
export type AwaitedConsent = { readonly subject: Uint8Array } & (
  | { readonly kind: 'claim'; readonly keys: Recovery['keys'] }
  | { readonly kind: 'guardian'; readonly untilMs: number }
);

export function readCardStatus(get: Get, patient: Uint8Array, timeMs: number): CardStatus {
  const { card } = readCare(get, patient);
  if (card === null) return { state: 'none', heldUntilMs: null };
  const untilMs = STATE.cardHold.read(get, card)?.untilMs ?? 0;
  const heldUntilMs = timeMs < untilMs ? untilMs : null;
  const { boxes } = readLockedBoxes(get, patient, readKitSerial(get, patient));
  if (!boxes.some((box) => coversBox({ reader: card, scope: 'full' }, box)))
    return { state: 'unsealed', heldUntilMs };
  return { state: heldUntilMs === null ? 'active' : 'held', heldUntilMs };
}

export function readAwaitedConsents(
  get: Get,
  patient: Uint8Array,
  { timeMs, height }: Moment,
): AwaitedConsent[] {
  const { enrolment, consent, card, closure } = readCare(get, patient);
  if (enrolment === null || closure !== null) return [];
  const isFromOutside = (subject: Uint8Array): boolean => isOutsideConsent(get, patient, subject, height + 1);
  const hasGuardianConsent = (guardian: Uint8Array): boolean => {
    const given = STATE.guardianConsent.read(get, patient, guardian);
    return (
      given !== undefined && (given.card === null ? isFromOutside(guardian) : isSameId(card, given.card))
    );
  };
  const recovery = readRecovery(get, patient);
  const claims: AwaitedConsent[] =
    recovery?.status === 'open' ? [{ kind: 'claim', subject: recovery.keys.sign, keys: recovery.keys }] : [];
  const guardians = readGuardianships(get, patient)
    .filter(
      ({ status, untilMs, guardian }) =>
        status === 'proposed' && timeMs < untilMs && !hasGuardianConsent(guardian),
    )
    .map(({ guardian, untilMs }): AwaitedConsent => ({ kind: 'guardian', subject: guardian, untilMs }));
  // Before version 5 of the rules, a guardian's consent is in the same field as a claim's.
  const hasConsent = (subject: Uint8Array): boolean =>
    isSameId(consent?.subject, subject) && (consent?.isByCard === true || isFromOutside(subject));
  return [...claims, ...guardians].filter(({ subject }) => !hasConsent(subject));
}
