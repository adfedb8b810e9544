/** Counts the patients whom a member's departure would leave without an institution. */
import { equalBytes, toHex } from '#crypto';
import { readCare, readGuardians, readMove, readPerson, readRecovery, type Get } from '#consensus/ledger';
import { followState, type CallOptions, type PhrClient } from '#client/sdk';

const PAGE_PATIENTS = 256;

export interface LeftBehind {
  /** Patients who still belong to the member, apart from those whose records are closed. */
  readonly patients: number;
  /** Those of them who could not move afterwards. */
  readonly unableToMove: number;
}

/** @throws ClientError */
export async function countLeftBehind(
  client: PhrClient,
  member: Uint8Array,
  options: CallOptions,
): Promise<LeftBehind> {
  const { entries } = await client.people.listedIds([member], ['patient'], {
    ...options,
    withoutChain: true,
  });
  const ids = [...new Map(entries.map((id) => [toHex(id), id])).values()];
  const count = { patients: 0, unableToMove: 0 };
  for (let first = 0; first < ids.length; first += PAGE_PATIENTS) {
    const page = ids.slice(first, first + PAGE_PATIENTS);
    const abilities = await followState(
      client,
      (get, { timeMs }) =>
        page.filter((id) => belongsTo(get, id, member)).map((id) => canMove(get, id, timeMs)),
      options,
    );
    count.patients += abilities.length;
    count.unableToMove += abilities.filter((isAble) => !isAble).length;
  }
  return count;
}

export function describeLeftBehind({ patients, unableToMove }: LeftBehind): string {
  if (patients === 0) return '';
  const stranded = ` ${unableToMove} of them could not move afterwards, because they have only a card, are suspended or are being recovered.`;
  return (
    `Warning: ${patients} ${patients === 1 ? 'patient' : 'patients'} would be left behind. ` +
    `Until they move, nobody can find them by name, even in an emergency.${unableToMove > 0 ? stranded : ''} See docs/MOVING.md.\n`
  );
}

function belongsTo(get: Get, id: Uint8Array, member: Uint8Array): boolean {
  const [person, { closure }] = [readPerson(get, id), readCare(get, id)];
  if (person === undefined || closure !== null) return false;
  return equalBytes(person.home, member) && (person.status === 'active' || person.status === 'suspended');
}

/** A move needs her own request or a guardian's, an active account and no open recovery. */
function canMove(get: Get, id: Uint8Array, timeMs: number): boolean {
  if (readPerson(get, id)?.status !== 'active' || readRecovery(get, id)?.status === 'open') return false;
  return (
    readCare(get, id).enrolment === null ||
    readGuardians(get, id, timeMs).length > 0 ||
    readMove(get, id) !== undefined
  );
}
