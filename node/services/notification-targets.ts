import { equalBytes, toHex } from '#crypto';
import { decodeBlock } from '#consensus';
import {
  homeTeamDoctors,
  objectorsOf,
  readCustodians,
  readGuardians,
  readPerson,
  readRecoveryDispute,
  type DecodedTransaction,
  type Get,
} from '#consensus/ledger';

/**
 * What a committed transaction is to people, as far as the ledger says it: an emergency access, something that waits for
 * their word, something new to read. `alert`: a step towards taking over or erasing an account, to which they can
 * object. `gone`: their account here has ended. `urgent-value`: this patient may have a new open notice.
 */
export interface NotificationTarget {
  readonly kind: 'emergency' | 'alert' | 'request' | 'news' | 'gone' | 'urgent-value';
  readonly people: readonly Uint8Array[];
  /** And the administrators of this node's institution. */
  readonly isForOffice?: boolean;
}

interface NotificationTargetsInit {
  readonly nodeId: Uint8Array;
  readonly get: Get;
  readonly decode: (wire: Uint8Array) => DecodedTransaction;
}

/** Whom an encoded block concerns, in order. */
export function notificationTargets(block: Uint8Array, init: NotificationTargetsInit): NotificationTarget[] {
  const { header, transactions } = decodeBlock(block);
  const decoded = transactions.map((wire) => init.decode(wire).transaction);
  const urgent = decoded.flatMap(({ kind, body }): NotificationTarget[] =>
    kind === 'record.anchor' && body.urgent !== undefined
      ? [{ kind: 'urgent-value', people: [body.patient] }]
      : [],
  );
  const told = decoded.flatMap((transaction) => {
    const { sender } = transaction;
    const subject = alertAbout(transaction, init.get);
    const found: NotificationTarget | undefined = subject
      ? { kind: 'alert', people: objectorsOf(init.get, subject, header.time) }
      : targetsForTransaction(transaction, circleOf(init, header.time));
    if (found === undefined) return [];
    const others = new Map(found.people.map((id) => [toHex(id), id]));
    // Nobody is told of what she did herself.
    if (found.kind !== 'gone') others.delete(toHex(sender));
    const people = [...others.values()];
    return people.length > 0 || found.isForOffice === true ? [{ ...found, people }] : [];
  });
  return [...urgent, ...told];
}

/** The person whose objectors must hear of this transaction at once. */
function alertAbout({ kind, body }: DecodedTransaction['transaction'], get: Get): Uint8Array | undefined {
  switch (kind) {
    case 'guardianship.create':
    case 'guardianship.confirm':
    case 'guardianship.accept':
    case 'card.consent':
    case 'erasure.request':
      return body.patient;
    case 'person.suspend':
    case 'recovery.start':
    case 'recovery.endorse':
    case 'recovery.finish':
      return body.person;
    case 'recovery.veto':
      // A disputed recovery waits for somebody's decision; a stopped one needs nobody.
      return readRecoveryDispute(get, body.person) && body.person;
    default:
      return undefined;
  }
}

/** Who stands around somebody at a time. */
function circleOf({ nodeId, get }: NotificationTargetsInit, timeMs: number) {
  return {
    withGuardians: (patient: Uint8Array) => [patient, ...readGuardians(get, patient, timeMs)],
    doctors: (patient: Uint8Array) => [
      ...readCustodians(get, patient),
      ...homeTeamDoctors(get, patient, timeMs),
    ],
    isHere: (home: Uint8Array | undefined) => home !== undefined && equalBytes(home, nodeId),
    person: (id: Uint8Array) => readPerson(get, id),
  };
}

function targetsForTransaction(
  { kind, sender, body }: DecodedTransaction['transaction'],
  { withGuardians, doctors, isHere, person }: ReturnType<typeof circleOf>,
): NotificationTarget | undefined {
  switch (kind) {
    case 'emergency.request': {
      // An administrator of the doctor's institution has to countersign within the hour.
      const people = [...withGuardians(body.patient), ...doctors(body.patient)];
      return { kind: 'emergency', people, isForOffice: isHere(person(sender)?.home) };
    }
    case 'grant.request': {
      const isToPatient = equalBytes(body.to, body.patient);
      return { kind: 'request', people: isToPatient ? withGuardians(body.patient) : [body.to] };
    }
    case 'assignment.create':
      return { kind: 'request', people: withGuardians(body.patient) };
    case 'assignment.request':
      return { kind: 'request', people: [], isForOffice: isHere(person(body.patient)?.home) };
    case 'membership.update':
      return { kind: isHere(body.institution) ? 'alert' : 'request', people: [], isForOffice: true };
    case 'person.register':
      return { kind: 'request', people: [], isForOffice: isHere(body.home) };
    case 'record.anchor': {
      // A wearable writes all day.
      if (person(sender)?.role === 'device') return undefined;
      const isHerOwn = equalBytes(sender, body.patient);
      return { kind: 'news', people: isHerOwn ? doctors(body.patient) : withGuardians(body.patient) };
    }
    case 'care.open':
    case 'card.set':
    case 'card.block':
      return { kind: 'news', people: withGuardians(body.patient) };
    case 'grant.create':
      return { kind: 'news', people: [body.delegate] };
    case 'person.erase':
      return { kind: 'gone', people: [body.patient] };
    case 'person.refuse':
    case 'person.receive':
      return { kind: 'gone', people: [body.person] };
    default:
      return undefined;
  }
}
