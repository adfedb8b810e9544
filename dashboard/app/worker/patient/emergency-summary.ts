import { equalBytes, toHex } from '#crypto';
import type { Hit, OpenedRecord, PhrClient } from '#node/client';
import { encodeSummary, objectsOf, textOf } from '#node/records';
import type { Resource, SummaryEntry } from '#node/records';
import { recordsOf } from '../record/chart.ts';
import { holdingRecords, ownerOf } from '../record/holding.ts';
import { parseJson } from '../record/json.ts';
import { resourceIn } from '../record/read.ts';
import { isSummaryBehind } from '../record/summary-reach.ts';
import type { Self } from '../self.ts';

/** A search takes a word with a colon as one. */
const KEYWORD = 'summary:emergency';
const UUID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

/**
 * What a stranger must know when the patient can not be asked, as an International Patient Summary in the category
 * `emergency`: it is what emergency access opens, and nothing else is. A newer one takes the place of the one before.
 */
export async function writeEmergencySummary(self: Self): Promise<void> {
  const before = await summaryOnRecord(self);
  await replaceSummary(self, await summaryNow(self, before), before?.hit);
}

/** After a change, whoever made it: a summary of yesterday must not tell a stranger that there is no allergy. */
export function renewEmergencySummary(self: Self): Promise<void> {
  const turn = (turns.get(self.client) ?? Promise.resolve()).then(() => renew(self));
  turns.set(
    self.client,
    turn.catch(() => undefined),
  );
  return turn;
}

/** One after the other: two that both find none would both write a first. */
const turns = new WeakMap<PhrClient, Promise<void>>();

async function renew(self: Self): Promise<void> {
  const { client, patient, options } = self;
  const before = await summaryOnRecord(self);
  const resource = await summaryNow(self, before);
  const [was, is] = [before === undefined ? [] : contentsOf(before.resource), contentsOf(resource)];
  const isSame = was.join('\n') === is.join('\n');
  const isHers = equalBytes(client.keys.id, patient);
  // Who does not have every key of the patient must not write a shorter one.
  if (!isHers && (isSame || !(await seesAll(self, was)))) return;
  if (await isWithinReach(self)) {
    if (!isSame) await replaceSummary(self, resource, before?.hit);
    return;
  }
  // Only she can lay the new keys down, and a doctor who is reading now needs the old ones.
  if (!isHers || (await isEmergency(self))) return;
  if (!isSame) await replaceSummary(self, resource, before?.hit);
  await client.emergencies.optIn({ patient }, options);
}

/**
 * Whether the institutions can open what is written now. Keys are renewed when somebody's access ends, and a summary under keys
 * that came after the deposit would hide the one before from whoever has to help.
 */
async function isWithinReach(self: Self): Promise<boolean> {
  await self.client.care.renewKeys(self.patient, self.options);
  return !(await isSummaryBehind(self));
}

async function isEmergency({ client, patient, options }: Self): Promise<boolean> {
  const found = await client.emergencies.findAll(await client.emergencies.of(patient, options), options);
  return found.some(({ phase }) => phase === 'waiting' || phase === 'open');
}

/** What a summary tells, without when and under which number. */
const contentsOf = (summary: Uint8Array): string[] =>
  objectsOf(parseJson(summary)?.['entry'])
    .flatMap(({ resource }) => objectsOf(resource))
    .filter((resource) => resource['resourceType'] !== 'Composition')
    .map((resource) => JSON.stringify(resource));

async function seesAll(self: Self, contents: readonly string[]): Promise<boolean> {
  const { records } = await holdingRecords(self);
  const seen = new Set(records.map(({ resource }) => JSON.stringify(parseJson(resource))));
  return contents.every((one) => seen.has(one) || one.startsWith('{"resourceType":"Patient"'));
}

export async function summaryOnRecord(self: Self): Promise<OpenedRecord | undefined> {
  const init = { categories: ['emergency'], months: ['all'], keywords: [KEYWORD] };
  const { records } = await recordsOf(self, init);
  // Two people may each have written a first one.
  return records.toSorted((a, b) => b.hit.height - a.hit.height).find(({ hit }) => hit.amendedBy === null);
}

async function summaryNow(self: Self, before: OpenedRecord | undefined): Promise<Uint8Array> {
  const { records } = await holdingRecords(self);
  const entries = records.flatMap((record) => entryOf(record) ?? []);
  // A doctor may not open the application: then the summary before says who the patient is.
  const resource = (await ownerOf(self, records)) ?? patientIn(before) ?? { resourceType: 'Patient' };
  const owner = entries.find((entry) => JSON.stringify(entry.resource) === JSON.stringify(resource)) ?? {
    fullUrl: urlOf(self.patient),
    resource,
  };
  return encodeSummary({
    documentId: `urn:uuid:${crypto.randomUUID()}`,
    compositionId: `urn:uuid:${crypto.randomUUID()}`,
    patient: owner,
    author: owner.fullUrl,
    timeMs: Date.now(),
    entries: entries.filter((entry) => entry !== owner),
  });
}

const patientIn = (summary: OpenedRecord | undefined): Resource | undefined =>
  objectsOf((summary && resourceIn(summary))?.['entry'])
    .flatMap(({ resource }) => objectsOf(resource) as Resource[])
    .find(({ resourceType }) => resourceType === 'Patient');

async function replaceSummary(
  { client, patient, options }: Self,
  resource: Uint8Array,
  before: Hit | undefined,
): Promise<void> {
  const record = {
    resource,
    category: 'emergency',
    month: 'all',
    keywords: ['type:bundle', KEYWORD],
    ...(before === undefined ? {} : { amends: { recordId: before.recordId, header: before.header } }),
  };
  await client.records.upload({ patient, records: [record] }, options);
}

function entryOf(record: OpenedRecord): SummaryEntry | undefined {
  // Numbers stay numbers here: `resourceIn` reads them for people.
  const resource = record.hit.amendedBy === null ? parseJson(record.resource) : undefined;
  if (textOf(resource?.['resourceType']) === undefined) return undefined;
  const id = textOf(resource?.['id']);
  const fullUrl = id !== undefined && UUID.test(id) ? `urn:uuid:${id}` : urlOf(record.hit.recordId);
  return { fullUrl, resource: resource as Resource };
}

/** An id is 32 random bytes: half of them make a UUID of version 8 (RFC 9562), which is for such uses. */
function urlOf(id: Uint8Array): string {
  const hex = toHex(id).slice(0, 32);
  const parts = [
    hex.slice(0, 8),
    hex.slice(8, 12),
    `8${hex.slice(13, 16)}`,
    `8${hex.slice(17, 20)}`,
    hex.slice(20),
  ];
  return `urn:uuid:${parts.join('-')}`;
}
