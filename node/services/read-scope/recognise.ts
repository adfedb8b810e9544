/** Finds out from a value whose entry it is. A state key is a hash, so the key alone does not say. */
import { cardIdOf, equalBytes } from '#crypto';
import { readPerson, STATE, type Get, type Person } from '#consensus/ledger';
import { entriesOfClass, type EntriesOfClass } from './entry-classes.ts';

type Id = Uint8Array;

export type Recognised =
  /** It may be read by the circle of any of these patients. */
  | { readonly kind: 'patients'; readonly ids: readonly Id[] }
  | { readonly kind: 'record'; readonly patient: Id }
  | { readonly kind: 'person'; readonly person: Person }
  | { readonly kind: 'team'; readonly id: Id }
  /** An audit line, which names neither its patient nor its position. */
  | { readonly kind: 'audit'; readonly height: number }
  | { readonly kind: 'nameless' };

const ID_BYTES = 32;
/** The CBOR head of a string of 32 bytes. */
const BYTES_HEAD = 0x58;

const patients = (...ids: (Id | undefined)[]): Recognised => ({
  kind: 'patients',
  ids: ids.filter((id) => id !== undefined),
});

/** The entries whose value begins with the id in their key, commonest first. */
const SELF_NAMING: Record<
  Exclude<EntriesOfClass<'by-value'>, 'audit' | 'index'> | 'person' | 'team',
  (value: Uint8Array, get: Get) => Recognised
> = {
  record: (value) => ({ kind: 'record', patient: STATE.record.decode(value).patient }),
  person: (value) => ({ kind: 'person', person: STATE.person.decode(value) }),
  team: (value) => ({ kind: 'team', id: STATE.team.decode(value).id }),
  grant: (value) => patients(STATE.grant.decode(value).patient),
  access: (value) => patients(STATE.access.decode(value).patient),
  request: (value) => patients(STATE.request.decode(value).patient),
  emergency: (value) => patients(STATE.emergency.decode(value).patient),
  assignmentRequest: (value) => patients(STATE.assignmentRequest.decode(value).patient),
  keyRequest: (value) => patients(...STATE.keyRequest.decode(value).items.map(({ patient }) => patient)),
  jointAct: (value) => patients(...idsIn(STATE.jointAct.decode(value).body)),
  deal: (value, get) => {
    const { owner } = STATE.deal.decode(value);
    return patients(STATE.grant.read(get, owner)?.patient, STATE.depositor.read(get, owner));
  },
};
const SELF_NAMING_ENTRIES = Object.keys(SELF_NAMING) as (keyof typeof SELF_NAMING)[];

/** Returns undefined for an entry that can only be found by deriving its key. */
export function recognise(get: Get, key: Uint8Array, value: Uint8Array): Recognised | undefined {
  // An entry of the search index holds the id of a record.
  if (value.length === ID_BYTES) {
    const patient = STATE.record.read(get, value)?.patient;
    if (patient !== undefined) return patients(patient);
  }
  if (value[1] === BYTES_HEAD && value[2] === ID_BYTES) {
    const id = value.slice(3, 3 + ID_BYTES);
    const name = SELF_NAMING_ENTRIES.find((one) => equalBytes(STATE[one].key(id), key));
    if (name !== undefined) return SELF_NAMING[name](value, get);
    // A doctor reads his own request for a patient, although it links nothing.
    const assignment = tryDecode(STATE.assignment, value);
    if (assignment && equalBytes(STATE.assignment.key(id, assignment.doctor), key))
      return patients(id, assignment.doctor);
  }
  // A client may still ask for a replaced card, to which no entry leads. Only a first card's id is an account number.
  const card = tryDecode(STATE.card, value);
  const cardId = card && cardIdOf(card);
  if (cardId && equalBytes(STATE.card.key(cardId), key))
    return readPerson(get, cardId) ? patients(cardId) : { kind: 'nameless' };
  const line = tryDecode(STATE.audit, value);
  if (line !== undefined) return { kind: 'audit', height: line.height };
  const isNameless = entriesOfClass('nameless').some((name) => tryDecode<unknown>(STATE[name], value));
  return isNameless ? { kind: 'nameless' } : undefined;
}

/**
 * Every string of 32 bytes in a CBOR value, or the value itself if it is an id. A sender chooses some of them freely, so
 * finding an id here proves no link to that person.
 */
export function* idsIn(value: Uint8Array): Generator<Id> {
  if (value.length === ID_BYTES) yield value;
  const last = value.length - ID_BYTES - 2;
  for (let at = value.indexOf(BYTES_HEAD); at >= 0 && at <= last; at = value.indexOf(BYTES_HEAD, at + 1))
    if (value[at + 1] === ID_BYTES) yield value.slice(at + 2, at + 2 + ID_BYTES);
}

function tryDecode<T>(entry: { decode(bytes: Uint8Array): T }, value: Uint8Array): T | undefined {
  try {
    return entry.decode(value);
  } catch {
    return undefined;
  }
}
