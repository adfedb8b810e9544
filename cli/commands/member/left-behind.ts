/** Counts the patients whom a member's departure would leave without an institution. */
import { equalBytes, toHex } from '#crypto';
import {
  isSameId,
  peopleWith,
  readCare,
  readCount,
  readItem,
  readMove,
  readPerson,
  readRecovery,
  readTeam,
  RULES,
  rulesAt,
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
  /** Closed records of any member whose home team or dormant team is still there, and would take their keys with it. Absent if there are none. */
  readonly closedRecords?: number;
  /** Other members' patients in open care whose home team is there. Absent if there are none. */
  readonly inHomeCare?: number;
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
  // Its teams also have the keys of other members' patients.
  const held = await followState(
    client,
    (get) => itemsOf(get, 'teams-at', member).flatMap((team) => itemsOf(get, 'team-patients', team)),
    options,
  );
  const ids = [...new Map([...entries, ...held].map((id) => [toHex(id), id])).values()];
  const count = { patients: 0, unableToMove: 0 };
  let closedRecords = 0;
  let inHomeCare = 0;
  for (let first = 0; first < ids.length; first += PAGE_PATIENTS) {
    const page = ids.slice(first, first + PAGE_PATIENTS);
    const { abilities, closed, cared } = await followState(
      client,
      (get, block) => ({
        abilities: page.filter((id) => belongsTo(get, id, member)).map((id) => canMove(get, id, block)),
        closed: page.filter((id) => isClosedAt(get, id, member)).length,
        cared: page.filter((id) => hasOnlyHomeTeamAt(get, id, member)).length,
      }),
      options,
    );
    count.patients += abilities.length;
    count.unableToMove += abilities.filter((isAble) => !isAble).length;
    closedRecords += closed;
    inHomeCare += cared;
  }
  return { ...count, ...(closedRecords > 0 && { closedRecords }), ...(inHomeCare > 0 && { inHomeCare }) };
}

export function describeLeftBehind({
  patients,
  unableToMove,
  closedRecords = 0,
  inHomeCare = 0,
}: LeftBehind): string {
  const sentences = [
    patients > 0 &&
      `${plural(patients, 'patient')} would be left behind. Until they move, nobody can find them by name, even in an emergency.`,
    unableToMove > 0 &&
      `${unableToMove} of them could not ask to move afterwards, because they have neither an account nor an active guardian with their keys, or because, before rules version 8, they are suspended or being recovered.`,
    inHomeCare > 0 &&
      `${plural(inHomeCare, 'patient')} of other members would lose the home team that has their keys.`,
    closedRecords > 0 &&
      `${plural(closedRecords, 'closed record')} would lose the team that has their keys, and may never be opened again.`,
  ].filter(Boolean);
  return sentences.length > 0 ? `${sentences.join(' ')} See "phr team hand-over" and docs/MOVING.md.` : '';
}

const itemsOf = (get: Get, list: 'teams-at' | 'team-patients', owner: Uint8Array): Uint8Array[] =>
  Array.from({ length: readCount(get, list, owner) }, (_, i) => readItem(get, list, owner, i)).filter(
    (id) => id !== undefined,
  );

function hasOnlyHomeTeamAt(get: Get, id: Uint8Array, member: Uint8Array): boolean {
  const { closure, periods } = readCare(get, id);
  const team = periods.find(({ untilMs }) => untilMs === null)?.team;
  if (closure !== null || isSameId(readPerson(get, id)?.home, member)) return false;
  return isSameId(team && readTeam(get, team)?.home, member);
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

/** Without another member's help, a move needs her own request or a guardian's. Before rules version 8, a suspension or a recovery holds it. */
function canMove(get: Get, id: Uint8Array, block: Moment): boolean {
  const isHeld = readPerson(get, id)?.status !== 'active' || readRecovery(get, id)?.status === 'open';
  if (isHeld && rulesAt(get, block.height + 1) < RULES.nobodyStranded) return false;
  if (readCare(get, id).enrolment === null || readMove(get, id) !== undefined) return true;
  // A guardian who is suspended or lacks her keys cannot ask.
  return peopleWith(get, id, 'manage', block).some((one) => !equalBytes(one, id));
}
