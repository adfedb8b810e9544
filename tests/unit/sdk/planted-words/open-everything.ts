/** A delegate's own program, which ignores searches and marks and asks the proxies for every record that his keys fit. */
import { decodeRecordHeader, recordIdOf, slotFor } from '#crypto';
import { readRecord } from '#consensus/ledger';
import { ledgerRefusalOf, type Hit, type OpenedRecord, type PhrClient } from '#client/sdk';
import type { World } from '../../../sim/lifetimes/world.ts';
import { committedTransactions } from '../support/generations.ts';

/** Everything in a value as text, with bytes and attachments decoded. */
export const textOf = (value: unknown): string =>
  JSON.stringify(value, (_, one) =>
    one instanceof Uint8Array ? new TextDecoder().decode(one) : one,
  ).replaceAll(/(?<="data\\?":\s*\\?")[\w+/=]+/g, (data) => Buffer.from(data, 'base64').toString());

export async function openEverything(world: World, delegate: PhrClient, share: Uint8Array): Promise<string> {
  const { parts, letter } = (await delegate.chart({ grant: share }).receivedShare())!;
  const opened: OpenedRecord[] = [];
  const stored = storedRecords(world);
  for (const { id: grant } of parts) {
    const compartments = (await delegate.sharing.open(grant)).terms.compartments.map(
      (one) => one.compartment,
    );
    const hits = stored.flatMap(({ record, header }) => {
      const compartment = compartments.find((one) => slotFor(header, one) >= 0)?.name;
      return compartment ? { ...record, recordId: record.id, compartment } : [];
    });
    opened.push(...(await openPermitted(delegate, grant, hits)));
  }
  return textOf([letter, opened.map(({ hit: _hit, ...content }) => content)]);
}

/** All anchored records, including those that no search lists. */
function storedRecords({ network }: World) {
  const { state, blocks } = network;
  const ids = committedTransactions(network)
    .filter(({ kind }) => kind === 'record.anchor')
    .flatMap(({ sender, body }) => body.records.map(({ nonce }) => recordIdOf(body.patient, sender, nonce)));
  return ids.map((id) => {
    const record = readRecord((one) => state.get(one), id)!;
    return { record, header: decodeRecordHeader(blocks.get(record.header.toString())!) };
  });
}

/** The ledger refuses a whole request for one withheld record, so a refused request is halved. */
async function openPermitted(client: PhrClient, grant: Uint8Array, hits: Hit[]): Promise<OpenedRecord[]> {
  try {
    return hits.length === 0 ? [] : [...(await client.sharing.openShared({ grant, hits })).records];
  } catch (error) {
    if (ledgerRefusalOf(error) === undefined) throw error;
    if (hits.length === 1) return [];
    const half = hits.length >> 1;
    const first = await openPermitted(client, grant, hits.slice(0, half));
    return [...first, ...(await openPermitted(client, grant, hits.slice(half)))];
  }
}
