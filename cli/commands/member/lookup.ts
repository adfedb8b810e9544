/** Resolves the options of `phr member` to members and proposals. */
import { equalBytes, toHex } from '#crypto';
import type { InstitutionEntry } from '#consensus/ledger';
import { matchesFingerprint, type OpenProposal, type PhrClient } from '#client/sdk';
import { UsageError, type CommandContext } from '../../command.ts';

/** Whether the text is the id, or a prefix at least as long as the one that `phr member list` prints. */
export const isIdOf = (text: string, id: Uint8Array): boolean =>
  text.length >= 16 && toHex(id).startsWith(text);

/** The member whose name or node id the option gives. @throws UsageError */
export async function findMember(
  client: PhrClient,
  option: string,
  { options, io }: CommandContext,
): Promise<InstitutionEntry> {
  const wanted = options.requiredText(option);
  const members = await client.consortium.members({ signal: io.signal });
  const found = members.filter(({ id, name }) => name === wanted || isIdOf(wanted, id));
  const [member] = found;
  if (member === undefined)
    throw new UsageError(
      `--${option} names no member: choose from ${members.map(({ name }) => name).join(', ')}`,
    );
  if (found.length > 1) throw new UsageError(`--${option} names ${found.length} members: give the node id`);
  return member;
}

export async function findOpenProposal(
  client: PhrClient,
  id: Uint8Array,
  { io }: CommandContext,
): Promise<OpenProposal | undefined> {
  const open = await client.consortium.openProposals({ signal: io.signal });
  return open.find((proposal) => equalBytes(proposal.id, id));
}

/** @throws UsageError if `--fingerprint` is given and differs */
export function checkFingerprint(
  what: string,
  fingerprint: string | null,
  { options }: CommandContext,
): void {
  const typed = options.text('fingerprint');
  if (typed === undefined) return;
  if (fingerprint === null) throw new UsageError(`the ${what} has no fingerprint: leave out --fingerprint`);
  if (!matchesFingerprint(fingerprint, typed))
    throw new UsageError(`the ${what} does not match --fingerprint: its fingerprint is ${fingerprint}`);
}
