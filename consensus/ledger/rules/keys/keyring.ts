import { equalBytes, toHex } from '#crypto';
import { isClaimedByCard, runningPeriods } from '../../carers.ts';
import { hasBoxSince, inChargeOf, needsGift } from '../../readers.ts';
import {
  readCare,
  readCustodians,
  readGenerations,
  readKitSerial,
  readPerson,
  readRestartHeight,
  RULES,
  STATE,
  type KeyringBody,
  type KeyringPlace,
} from '../../schema/index.ts';
import { isInCharge } from '../../standing.ts';
import { endAllCare, endDormancy } from '../care/care-entry.ts';
import { noteRequester } from './locked-box.ts';
import { requireRight, standingOf } from '../rights.ts';
import {
  allDistinct,
  includesId,
  isInOffice,
  require,
  requirePatient,
  type Rule,
  type Run,
} from '../rule.ts';

/**
 * Stores sealed keys (SCHEME 7) for the patient, custodians and devices. The ledger checks the recipients,
 * but cannot see the contents. A box replaces the one in its slot, and the slot depends on the sealer. So
 * nobody can overwrite a box that the recipient sealed, and no custodian can overwrite one that the patient
 * sealed.
 */
const updateKeyring: Rule<'keyring.update'> = (run, { body }) => {
  const { get } = run.state;
  const { patient, entries, kitSerial = null } = body;
  const wasReader = standingOf(run, patient).scope === 'full';
  const persons = requireRecipients(run, body);
  if (readGenerations(get, patient) !== undefined) {
    // Once the patient has a committed generation, only `keyring.start` can introduce new keys.
    require(wasReader, 'not-a-reader');
    const current = readKitSerial(get, patient);
    require(kitSerial === current, 'kit-serial-wrong', { current, given: kitSerial });
    if (isCarerOnly(run, patient)) noteRequester(run, patient, current);
  } else {
    require(!isCarerOnly(run, patient), 'not-a-reader');
  }
  renewKits(run, body);
  for (const entry of entries) storeBox(run, patient, entry, kitSerial);
  return { patient, persons, audit: {} };
};

/**
 * Checks the sealer and the recipients, and returns the recipients. If the sender is a recovered patient who
 * is not a reader, this restarts the patient's keys.
 */
export function requireRecipients(run: Run, body: KeyringBody): Uint8Array[] {
  const { state, sender, context } = run;
  requirePatient(run, body.patient);
  const own = standingOf(run, body.patient);
  require(isInCharge(own) || own.scope === 'full', 'not-permitted');
  const isGuarded = run.rules >= RULES.readers;
  if (isGuarded && own.scope !== 'full') restart(run, body);
  const recipients = body.entries.map(({ recipient }) => recipient);
  require(allDistinct(recipients), 'duplicate', { field: 'recipient' });
  const isCarer = own.scope === 'full' && !own.hasKeys && !own.acts.has('give-keys');
  for (const recipient of recipients) {
    // Most team members can only renew the keys of existing readers and devices, and cannot add a reader.
    const isNew =
      isCarer &&
      readPerson(state.get, recipient)?.role !== 'device' &&
      !standingOf(run, body.patient, recipient).hasKeys;
    const isAllowed =
      !isNew &&
      mayHoldKeys(run, body.patient, recipient) &&
      (!isGuarded ||
        equalBytes(recipient, sender.id) ||
        !needsGift(state.get, body.patient, recipient, context.timeMs));
    require(isAllowed, 'recipient-not-allowed', { recipient: toHex(recipient) });
  }
  return recipients;
}

/**
 * Stores a box in its slot. Seeds from before committed generations exist only in their box, so that box is preserved.
 */
export function storeBox(
  { state, sender, context, hash }: Run,
  patient: Uint8Array,
  { recipient, box }: KeyringBody['entries'][number],
  kitSerial: number | null,
): void {
  const place = [patient, recipient, placeOf(sender.id, patient, recipient)] as const;
  const generations = readGenerations(state.get, patient);
  if (generations !== undefined) {
    const present = STATE.keyring.read(state.get, ...place);
    const isEarlier = present !== undefined && (present.kitSerial ?? 0) < generations.firstSerial;
    if (isEarlier && STATE.earlierKeyring.read(state.get, ...place) === undefined)
      STATE.earlierKeyring.write(state, ...place, present);
    STATE.generations.write(state, patient, { ...generations, sealedBy: sender.id, sealedIn: hash });
  }
  STATE.keyring.write(state, ...place, { box, by: sender.id, kitSerial, height: context.height });
}

/**
 * A recovered patient restarts with new keys when no reader is left to share the old ones. Earlier boxes and
 * devices become invalid, and each doctor's client waits for that doctor to confirm the patient's identity.
 */
function restart(run: Run, { patient, entries }: KeyringBody): void {
  const { state, sender, context } = run;
  const hasTeam = runningPeriods(readCare(state.get, patient), context.timeMs).some(
    ({ scope }) => scope === 'full',
  );
  const isAlone =
    !hasTeam &&
    !inChargeOf(state.get, patient, context.timeMs).some(
      (id) => isInOffice(run, id) && standingOf(run, patient, id).scope === 'full',
    );
  const isToPatient = entries.some(({ recipient }) => equalBytes(recipient, patient));
  require(equalBytes(sender.id, patient) && isAlone && isToPatient, 'not-a-reader');
  STATE.keyringRestart.write(state, patient, { height: context.height });
  endAllCare(run, patient);
}

/**
 * Makes a person in charge a reader. A recovered patient may also get the keys back from a doctor who had
 * them during an earlier assignment and is assigned again, from a doctor in one of the patient's teams, or
 * from the card that consented to the claim.
 */
const giveKeys: Rule<'keyring.give'> = (run, { body }) => {
  const { state, sender } = run;
  const { patient, recipient, kitSerial } = body;
  requirePatient(run, patient);
  const isReturningDoctor =
    equalBytes(recipient, patient) &&
    includesId(readCustodians(state.get, patient), sender.id) &&
    hasBoxSince(state.get, patient, sender.id, 0);
  const isClaim =
    equalBytes(sender.id, patient) && equalBytes(recipient, patient) && isClaimedByCard(state.get, patient);
  const receiver = standingOf(run, patient, recipient);
  if (!isReturningDoctor && !isClaim) {
    requireRight(run, patient, 'read');
    const { acts } = standingOf(run, patient);
    const mayGive =
      acts.has('give-keys') ||
      (acts.has('restore-keys') && receiver.grounds.includes('patient')) ||
      (acts.has('vouch') && receiver.grounds.includes('guardian'));
    require(mayGive, 'not-permitted');
  }
  const person = readPerson(state.get, recipient);
  const isAllowed =
    person?.status === 'active' &&
    equalBytes(person.keys.sign, body.recipientKey) &&
    isInCharge(receiver) &&
    !isUnclaimed(run, recipient);
  require(isAllowed, 'recipient-not-allowed', { recipient: toHex(recipient) });
  const current = readKitSerial(state.get, patient);
  require(kitSerial <= current, 'kit-serial-wrong', { current, given: kitSerial });
  storeBox(run, patient, body, kitSerial);
  // Once the patient has the keys, a lost card no longer means a lost record, so the dormant team is not
  // needed.
  if (equalBytes(recipient, patient)) endDormancy(run, patient);
  return { patient, persons: [recipient], audit: { subject: recipient } };
};

/** Whether the sender has the keys only through a team. */
export function isCarerOnly(run: Run, patient: Uint8Array): boolean {
  const { scope, hasKeys } = standingOf(run, patient);
  return scope === 'full' && !hasKeys;
}

const isUnclaimed = ({ state }: Run, id: Uint8Array): boolean => readCare(state.get, id).enrolment !== null;

function placeOf(sender: Uint8Array, patient: Uint8Array, recipient: Uint8Array): KeyringPlace {
  if (equalBytes(sender, recipient)) return 'own';
  return equalBytes(sender, patient) ? 'patient' : 'custodian';
}

/**
 * Updates the kit serial. It can only stay the same or increase by one, so that nobody can exhaust the range.
 */
export function renewKits({ state, context }: Run, { patient, kitSerial }: KeyringBody): void {
  if (kitSerial === undefined) return;
  const current = readKitSerial(state.get, patient);
  require(kitSerial === current || kitSerial === current + 1, 'kit-serial-wrong', {
    current,
    given: kitSerial,
  });
  if (kitSerial === current) return;
  STATE.kits.write(state, patient, { serial: kitSerial });
  STATE.kitSince.write(state, patient, kitSerial, { height: context.height });
}

function mayHoldKeys(run: Run, patient: Uint8Array, recipient: Uint8Array): boolean {
  const holder = readPerson(run.state.get, recipient);
  if (holder?.status !== 'active') return false;
  if (holder.role !== 'device') return isInCharge(standingOf(run, patient, recipient));
  const isHers = holder.owner !== null && equalBytes(holder.owner, patient);
  return isHers && holder.registeredHeight >= readRestartHeight(run.state.get, patient);
}

export const KEYRING_RULES = {
  'keyring.update': updateKeyring,
  'keyring.give': giveKeys,
};
