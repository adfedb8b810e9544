import { equalBytes, toHex, type GrantTerms } from '#crypto';
import type { Grant } from '#consensus/ledger';
import { ClientError } from '#node/api';
import type { PhrClient } from '../client.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { parseCoveringLetter, type CoveringLetter } from './covering-letter.ts';
import { leadingPart, mayBeOneShare, readShareStates, type ShareState } from './given-shares.ts';

/** A share as seen by its delegate: one grant, or several if it was too large for one. */
export interface ReceivedShare {
  /** The first grant, which names the share. */
  readonly grant: Grant;
  readonly parts: readonly Grant[];
  readonly state: ShareState;
  /** The terms, with the compartments and keywords of all parts. Undefined if they cannot be decrypted. */
  readonly terms: GrantTerms | undefined;
  readonly letter: CoveringLetter;
}

interface Opened {
  grant: Grant;
  terms: GrantTerms | undefined;
  letter: CoveringLetter;
}

/** Lists every share that the caller has ever received. */
export async function receivedShares(client: PhrClient, options: CallOptions): Promise<ReceivedShare[]> {
  return together(client, await client.sharing.received(options), options);
}

/** @throws ClientError `not-found` */
export async function receivedShare(
  client: PhrClient,
  grant: Uint8Array,
  options: CallOptions,
): Promise<ReceivedShare> {
  const all = await client.sharing.received(options);
  const head = all.find(({ id }) => equalBytes(id, grant));
  if (head === undefined) throw new ClientError('not-found', { what: 'grant' });
  const candidates = all.filter((one) => mayBeOneShare(one, head));
  const shares = await together(client, candidates, options);
  const share = shares.find((one) => one.grant === head) ?? (await together(client, [head], options))[0];
  if (share === undefined) throw new ClientError('not-found', { what: 'grant' });
  return share;
}

async function together(
  client: PhrClient,
  grants: readonly Grant[],
  options: CallOptions,
): Promise<ReceivedShare[]> {
  const opened = await Promise.all(grants.map((grant) => openedOf(client, grant, options)));
  const stateOf = await readShareStates(client, grants, options);
  const byId = new Map(grants.map((grant) => [toHex(grant.id), grant]));
  const headOf = ({ grant, letter }: Opened): string => {
    const head = byId.get(letter.partOf);
    return toHex((head && mayBeOneShare(head, grant) ? head : grant).id);
  };
  return [...Map.groupBy(opened, headOf)].flatMap(([name, group]) => {
    const head = group.find(({ grant }) => toHex(grant.id) === name);
    if (head === undefined) return [];
    const compartments = group.flatMap(({ terms }) => terms?.compartments ?? []);
    const keywords = group.flatMap(({ terms }) => terms?.keywords ?? []);
    const parts = group.map(({ grant }) => grant);
    return [
      {
        ...head,
        parts,
        state: stateOf(leadingPart(head.grant, parts)),
        terms: head.terms === undefined ? undefined : { ...head.terms, compartments, keywords },
      },
    ];
  });
}

/** A share is listed even if its terms do not open. */
async function openedOf(client: PhrClient, grant: Grant, options: CallOptions): Promise<Opened> {
  try {
    const { terms } = await client.sharing.open(grant.id, options);
    return { grant, terms, letter: parseCoveringLetter(terms.keywords) };
  } catch (error) {
    if (!(error instanceof ClientError) || error.code !== 'record-invalid') throw error;
    return { grant, terms: undefined, letter: parseCoveringLetter([]) };
  }
}
