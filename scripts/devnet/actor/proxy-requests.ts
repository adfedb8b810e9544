/**
 * Hand-built access requests and conversions, of the kind that a malicious delegate would send to obtain more
 * than the SDK asks for.
 */
import {
  canOpen,
  combine,
  decodeRecordHeader,
  DOMAIN,
  fromBase64Url,
  fromHex,
  laneIndexKey,
  prf,
  toHex,
  type DelegateCompartment,
  type RecordHeader,
} from '#crypto';
import { readRecord, stateKeys } from '#consensus/ledger';
import {
  API_PREFIX,
  ClientError,
  conversionsSchema,
  decodeProxyAnswer,
  errorSchema,
  purposeCommitment,
  type GrantPart,
  type Hit,
  type PhrClient,
} from '#client/sdk';
import type { PersonSession } from './session.ts';

interface CommittedAccess {
  access: string;
  height: number;
}

/**
 * Commits an access request for the hits that one part of the grant covers, without requesting any conversion
 * yet.
 */
export async function bankAccess(
  client: PhrClient,
  grant: Uint8Array,
  hits: readonly Hit[],
): Promise<CommittedAccess> {
  const { parts } = await client.sharing.open(grant);
  const itemsIn = ({ terms }: GrantPart) =>
    hits.flatMap(({ recordId, compartment: { category, generation, period } }) => {
      const granted = terms.compartments.find(
        ({ compartment: { name } }) =>
          name.category === category && name.generation === generation && name.period === period,
      );
      return granted === undefined ? [] : [{ record: recordId, slot: 0, rekey: granted.rekey }];
    });
  const part = parts.find((one) => itemsIn(one).length === hits.length);
  if (part === undefined) throw new ClientError('no-access', { what: 'outside the grant' });
  return await submitAccess(client, part.grant.id, itemsIn(part));
}

/**
 * Asks the proxies to convert a committed access request.
 * @returns the proxies that responded, and those that refused with their reasons
 */
export async function convert(
  session: PersonSession,
  access: string,
): Promise<{ answers: string[]; refusals: { node: string; code: string }[] }> {
  const { answers, refusals } = await askProxies(session, access);
  return {
    answers: answers.map(({ node }) => session.nodeName(toHex(node))),
    refusals: refusals.map(({ node, code }) => ({ node: session.nodeName(node), code })),
  };
}

/** Converts a record with every part of a grant, whether or not it is covered, and tries every key from the grant. */
export async function forceOpen(
  session: PersonSession,
  { grant, record }: { grant: string; record: string },
): Promise<{ accesses: string[]; conversions: number; opened: boolean }> {
  const client = session.client();
  const { parts } = await client.sharing.open(fromHex(grant));
  const proven = await client.read([stateKeys.record(fromHex(record))]);
  const entry = readRecord(proven.get, fromHex(record));
  if (entry === undefined) throw new ClientError('not-found', { what: 'record' });
  const header = decodeRecordHeader(await client.get(entry.header));
  const attempts = await Promise.all(parts.map((part) => forceWithPart(session, part, entry.id, header)));
  return {
    accesses: attempts.map(({ access }) => access),
    conversions: Math.min(...attempts.map(({ conversions }) => conversions)),
    opened: attempts.some(({ opened }) => opened),
  };
}

async function forceWithPart(
  session: PersonSession,
  { grant, terms }: GrantPart,
  record: Uint8Array,
  header: RecordHeader,
): Promise<{ access: string; conversions: number; opened: boolean }> {
  const client = session.client();
  const grantId = grant.id;
  const items = terms.compartments.map(({ rekey }) => ({ record, slot: 0, rekey }));
  const { access } = await submitAccess(client, grantId, items);
  const { answers } = await askProxies(session, access);
  const opened = terms.compartments.some(({ rekey: rekeyIndex, compartment }, item) => {
    const conversions = answers.slice(0, grant.threshold).flatMap(({ index, items: converted }) => {
      const found = converted.find((one) => one.item === item);
      return found === undefined ? [] : [{ index, point: found.point, proof: found.proof }];
    });
    const rekey = grant.rekeys[rekeyIndex];
    if (rekey === undefined || conversions.length < grant.threshold) return false;
    const Y = combine(client.backend, { delegate: session.keys, grantId, rekeyIndex, rekey, conversions });
    return canOpen(client.backend, withHintsOf(header, compartment), {
      kind: 'converted',
      compartment,
      Y,
    });
  });
  return { access, conversions: answers.length, opened };
}

async function submitAccess(
  client: PhrClient,
  grant: Uint8Array,
  items: { record: Uint8Array; slot: number; rekey: number }[],
): Promise<CommittedAccess> {
  const purpose = purposeCommitment(client.backend.random(32), 'TREAT');
  const { hash, height } = await client.submit('access.request', { grant, items, purpose });
  return { access: toHex(hash), height };
}

/**
 * Copies a header, changing its slot hints to claim this compartment. A real attacker would ignore a
 * mismatched hint, so an attempt that failed only because of the hint would prove nothing.
 */
function withHintsOf(header: RecordHeader, compartment: DelegateCompartment): RecordHeader {
  const lane = laneIndexKey(compartment.ix, header.writer);
  const slots = header.slots.map((slot) => ({
    ...slot,
    hint: prf(DOMAIN.slotHint, lane, slot.E).slice(0, slot.hint.length),
  }));
  return { ...header, slots };
}

/**
 * Calls the node's route directly, so that the refusals of individual proxies are visible.
 * @throws ClientError `refused`
 */
async function askProxies(session: PersonSession, access: string) {
  const { url, token } = await session.raw();
  const response = await fetch(`${url}${API_PREFIX}/conversions`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', authorization: `Bearer ${token}` },
    body: JSON.stringify({ access }),
    signal: AbortSignal.timeout(30_000),
  });
  const answer: unknown = await response.json();
  if (!response.ok) throw new ClientError('refused', {}, { api: errorSchema.parse(answer).error });
  const { answers, refusals } = conversionsSchema.parse(answer);
  return { answers: answers.map((text) => decodeProxyAnswer(fromBase64Url(text))), refusals };
}
