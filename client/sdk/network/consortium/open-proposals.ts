/** Lists the open proposals from proven state, with the details that a voter needs. */
import { equalBytes, toHex } from '#crypto';
import {
  CONSORTIUM,
  isDevnetName,
  readApplicant,
  readRecentUpdates,
  readRuleChange,
  STATE,
  stateKeys,
  tallyOf,
  type Ballot,
  type InstitutionEntry,
  type MemberUpdate,
  type Tally,
} from '#consensus/ledger';
import { uniqueIds } from '../collections.ts';
import type { Connection } from '../connection.ts';
import { readListedEntries } from '../ledger/counted-list.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { institutionFingerprint, updateFingerprint } from './fingerprints.ts';

type Subject =
  | { readonly kind: 'admit' | 'remove'; readonly institution: Uint8Array }
  | { readonly kind: 'rules'; readonly version: number }
  | { readonly kind: 'update'; readonly update: MemberUpdate; readonly isWaiting: boolean };

/** A proposal that is neither decided, stopped nor expired. */
export type OpenProposal = Subject & {
  readonly id: Uint8Array;
  /** The name of the institution that the proposal is about; for new rules, the name of the network. */
  readonly name: string;
  /** The fingerprint to compare with that institution before voting. A removal and new rules have none. */
  readonly fingerprint: string | null;
  /** The administrators who have voted, the proposer first. */
  readonly voters: readonly Uint8Array[];
  readonly votes: readonly (Tally['members'][number] & { readonly name: string })[];
  /** The minimum number of further votes needed to pass the proposal. */
  readonly missing: number;
  readonly openUntilMs: number;
};

export async function readOpenProposals(
  connection: Connection,
  members: readonly InstitutionEntry[],
  options: CallOptions,
): Promise<OpenProposal[]> {
  const { genesis, state } = connection;
  const [head, aboutMembers, aboutRules] = await Promise.all([
    state.read([stateKeys.recentUpdates(), stateKeys.rules()], options),
    readListedEntries(connection, STATE.proposal, 'proposals', CONSORTIUM, options),
    readListedEntries(connection, STATE.rulesProposal, 'proposals', CONSORTIUM, options),
  ]);
  const updates = await state.entries(STATE.memberUpdate, readRecentUpdates(head.get), options);
  const timeMs = head.header?.time ?? 0;
  const open = [...updates, ...aboutMembers, ...aboutRules].filter(
    ({ status, openUntilMs }) => status === 'open' && timeMs < openUntilMs,
  );
  if (open.length === 0) return [];
  const { get } = await state.read(
    [
      ...uniqueIds(open.flatMap(votersOf)).map(stateKeys.person),
      ...open.map(({ id }) => stateKeys.applicant(id)),
    ],
    options,
  );
  const nameOf = (id: Uint8Array): string => members.find((one) => equalBytes(one.id, id))?.name ?? toHex(id);
  return open.flatMap((proposal): OpenProposal | [] => {
    const { id, openUntilMs } = proposal;
    const { members: counted, missing } = tallyOf(get, members, proposal);
    const votes = counted.map((member) => ({ ...member, name: nameOf(member.id) }));
    const ballot = { id, openUntilMs, voters: votersOf(proposal), votes, missing, fingerprint: null };
    if ('version' in proposal) {
      const { version } = proposal;
      return version > readRuleChange(head.get).version
        ? { ...ballot, kind: 'rules', version, name: genesis.name }
        : [];
    }
    const { institution } = proposal;
    const name = nameOf(institution);
    if ('change' in proposal) {
      const isWaiting = timeMs < proposal.finishFromMs;
      return {
        ...ballot,
        kind: 'update',
        update: proposal,
        isWaiting,
        name,
        fingerprint: updateFingerprint(proposal),
      };
    }
    const applicant = readApplicant(get, id);
    // Several institutions can propose the same change, and the ledger closes only the proposal that passed.
    const isMember = members.some((one) => equalBytes(one.id, institution));
    if (applicant === undefined ? !isMember : isMember) return [];
    if (applicant === undefined) return { ...ballot, kind: 'remove', institution, name };
    const fingerprint = institutionFingerprint(applicant, isDevnetName(genesis.name));
    return { ...ballot, kind: 'admit', institution, name: applicant.name, fingerprint };
  });
}

const votersOf = ({ voices }: Pick<Ballot, 'voices'>): Uint8Array[] =>
  voices.map(({ administrator }) => administrator);
