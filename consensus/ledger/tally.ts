/** Counts the votes on a proposal. The rules use this count to decide, and clients display it. */
import { equalBytes } from '#crypto';
import { membershipMajority } from './membership.ts';
import { readPerson, type Ballot, type Get, type MemberUpdate } from './schema/index.ts';

/** An institution's agreement takes the votes of two of its administrators. */
const VOTES_PER_MEMBER = 2;

export interface Tally {
  readonly members: readonly {
    readonly id: Uint8Array;
    /** Votes of administrators who are active now. */
    readonly given: number;
    readonly needed: number;
    /** The proposal cannot pass without this member. */
    readonly isRequired: boolean;
  }[];
  /** The fewest further votes that would pass the proposal. */
  readonly missing: number;
}

/**
 * Tallies a proposal. More than two thirds of the members must agree. A change to a member's node key or
 * addresses also needs that member's agreement. A member that needs new administrators can agree with a
 * single vote, unless a suspended administrator disputes the update. `get` must be able to read the voters'
 * entries.
 */
export function tallyOf(
  get: Get,
  members: readonly { readonly id: Uint8Array }[],
  proposal: Pick<Ballot, 'voices'> | MemberUpdate,
): Tally {
  const update = 'change' in proposal ? proposal : undefined;
  const isAppointment = update?.change.kind === 'administrators';
  const votes = proposal.voices.filter(
    ({ administrator }) => readPerson(get, administrator)?.status === 'active',
  );
  const counted = members.map(({ id }) => {
    const isSubject = update !== undefined && equalBytes(id, update.institution);
    return {
      id,
      given: votes.filter(({ institution }) => equalBytes(institution, id)).length,
      needed: isSubject && isAppointment && update.objectedBy === null ? 1 : VOTES_PER_MEMBER,
      isRequired: isSubject && !isAppointment,
    };
  });
  const missing = counted
    .toSorted((a, b) => Number(b.isRequired) - Number(a.isRequired) || lacking(a) - lacking(b))
    .slice(0, membershipMajority(members.length))
    .reduce((sum, member) => sum + lacking(member), 0);
  return { members: counted, missing };
}

const lacking = ({ given, needed }: Tally['members'][number]): number => Math.max(0, needed - given);
