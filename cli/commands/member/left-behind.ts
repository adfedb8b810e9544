/** Counts the patients whom a member's departure would leave without an institution. */
import { equalBytes, toHex } from '#crypto';
import {
  isSameId,
  peopleWith,
  readCare,
  readMove,
  readPerson,
  readRecovery,
  readTeam,
  STATE,
  type Get,
  type Moment,
} from '#consensus/ledger';
import { followState, type CallOptions, type PhrClient } from '#client/sdk';
import { plural } from './proposal-text.ts';

const PAGE_PATIENTS = 256;

export interface LeftBehind {
  /** Patients who still belong to the member, apart from those whose records are closed. */
  readonly patients: number;
  /** Those of them who could not ask to move afterwards. */
  readonly unableToMove: number;
  /** Its closed records whose home team or dormant team is still there, and would take their keys with it. Absent if there are none. */
  readonly closedRecords?: number;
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
  let closedRecords = 0;
  for (let first = 0; first < ids.length; first += PAGE_PATIENTS) {
    const page = ids.slice(first, first + PAGE_PATIENTS);
    const { abilities, closed } = await followState(
      client,
      (get, block) => ({
        abilities: page.filter((id) => belongsTo(get, id, member)).map((id) => canMove(get, id, block)),
        closed: page.filter((id) => isClosedAt(get, id, member)).length,
      }),
      options,
    );
    count.patients += abilities.length;
    count.unableToMove += abilities.filter((isAble) => !isAble).length;
    closedRecords += closed;
  }
  return closedRecords > 0 ? { ...count, closedRecords } : count;
}

export function describeLeftBehind({ patients, unableToMove, closedRecords = 0 }: LeftBehind): string {
  const sentences = [
    patients > 0 &&
      `${plural(patients, 'patient')} would be left behind. Until they move, nobody can find them by name, even in an emergency.`,
    unableToMove > 0 &&
      `${unableToMove} of them could not ask to move afterwards, because they are suspended, are being recovered, or have neither an account nor an active guardian with their keys.`,
    closedRecords > 0 &&
      `${plural(closedRecords, 'closed record')} would lose the team that has their keys, and may never be opened again.`,
  ].filter(Boolean);
  return sentences.length > 0
    ? `Warning: ${sentences.join(' ')} See "phr team hand-over" and docs/MOVING.md.\n`
    : '';
}

function isClosedAt(get: Get, id: Uint8Array, member: Uint8Array): boolean {
  const { closure, periods } = readCare(get, id);
  if (closure === null) return false;
  const team = periods.find(({ untilMs }) => untilMs === null)?.team ?? STATE.dormantTeam.read(get, id);
  return isSameId(team && readTeam(get, team)?.home, member);
}

function belongsTo(get: Get, id: Uint8Array, member: Uint8Array): boolean {
  const [person, { closure }] = [readPerson(get, id), readCare(get, id)];
  if (person === undefined || closure !== null) return false;
  return equalBytes(person.home, member) && (person.status === 'active' || person.status === 'suspended');
}

/** Without another member's help, a move needs her own request or a guardian's, an active account and no open recovery. */
function canMove(get: Get, id: Uint8Array, block: Moment): boolean {
  if (readPerson(get, id)?.status !== 'active' || readRecovery(get, id)?.status === 'open') return false;
  if (readCare(get, id).enrolment === null || readMove(get, id) !== undefined) return true;
  // A guardian who is suspended or lacks her keys cannot ask.
  return peopleWith(get, id, 'manage', block).some((one) => !equalBytes(one, id));
}
