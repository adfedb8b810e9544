/** Who was in which team of an institution, and which teams named an archive, followed block by block. */
import { equalBytes, teamIdOf, toHex, type CID } from '#crypto';
import { JOINT_ACT_LIFETIME_MS, type Bodies, type DecodedTransaction } from '#consensus/ledger';
import type { ArchiveNaming } from '#node/api';

/** Plain data, so that a cursor can hold it. Ids are hex. */
export interface TeamHistory {
  readonly teams: Record<string, TeamState>;
  /** The first senders of the open proposals, by their team and profile. */
  readonly proposals: Record<string, { readonly sender: string; readonly timeMs: number }>;
}

interface TeamState {
  /** A member whose account was recovered stays until the next key, because the recovery may be undone. */
  members: Record<string, 'present' | 'recovered'>;
  hasKey?: true;
  /** The salt of its naming, while it names this archive. */
  salt?: string | undefined;
  /** Set once it has had this archive. */
  hadArchive?: true;
}

export interface HistoryContext {
  readonly chainId: Uint8Array;
  readonly home: Uint8Array;
  readonly archive: Uint8Array;
  isOwnAdministrator(person: Uint8Array): Promise<boolean>;
  /** Resolves to `unknown` if no node has the profile. */
  namingIn(profile: CID): Promise<ArchiveNaming | 'unknown' | undefined>;
}

type Transaction = DecodedTransaction['transaction'];

/** Applies a committed transaction. Returns whether it may have changed a team. */
export async function followTeams(
  history: TeamHistory,
  context: HistoryContext,
  { transaction, timeMs }: { readonly transaction: Transaction; readonly timeMs: number },
): Promise<boolean> {
  const { kind, body, sender } = transaction;
  if (kind === 'team.set') return await followProposal(history, context, { body, sender, timeMs });
  if (kind === 'recovery.finish') {
    for (const { members } of Object.values(history.teams))
      if (toHex(body.person) in members) members[toHex(body.person)] = 'recovered';
    return false;
  }
  if (kind !== 'team.change' && kind !== 'team.assign' && kind !== 'team.remove') return false;
  const team = history.teams[toHex(body.team)];
  if (team === undefined) return false;
  const keep = (stays: (person: string, state: string) => boolean): void => {
    team.members = Object.fromEntries(Object.entries(team.members).filter((member) => stays(...member)));
  };
  if (kind === 'team.remove') keep((person) => person !== toHex(body.person));
  else if (kind === 'team.assign') {
    for (const { person, job } of body.people)
      if (job === 'receptionist') team.members[toHex(person)] = 'present';
  } else {
    team.hasKey = true;
    if (body.key !== null) keep((_person, state) => state === 'present');
    for (const { person } of body.members) team.members[toHex(person)] = 'present';
  }
  return true;
}

/** A proposal takes effect when a second administrator sends it. */
async function followProposal(
  { teams, proposals }: TeamHistory,
  context: HistoryContext,
  { body, sender, timeMs }: { body: Bodies['team.set']; sender: Uint8Array; timeMs: number },
): Promise<boolean> {
  if (!(await context.isOwnAdministrator(sender))) return false;
  const id = toHex(teamIdOf(context.chainId, context.home, body.nonce));
  for (const [name, open] of Object.entries(proposals))
    if (timeMs >= open.timeMs + JOINT_ACT_LIFETIME_MS) Reflect.deleteProperty(proposals, name);
  const name = `${id} ${String(body.profile)}`;
  const first = (proposals[name] ??= { sender: toHex(sender), timeMs });
  if (first.sender === toHex(sender)) return false;
  Reflect.deleteProperty(proposals, name);
  const team = (teams[id] ??= { members: {} });
  if (!team.hasKey) team.members = Object.fromEntries(body.leads.map((lead) => [toHex(lead), 'present']));
  const naming = await context.namingIn(body.profile);
  if (naming !== 'unknown')
    team.salt = naming && equalBytes(naming.archive, context.archive) ? toHex(naming.salt) : undefined;
  return true;
}
