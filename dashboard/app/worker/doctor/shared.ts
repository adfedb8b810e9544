import { toHex } from '#crypto';
import { ClientError } from '#node/client';
import type { OpenedRecord, PhrClient } from '#node/client';
import { purposeOf, seriesOf } from '#node/records';
import type { RecordContext } from '#node/records';
import { idOf, institutionName, namesOf, profileOf } from '../directory.ts';
import type { WorkerContext } from '../context.ts';
import { seriesRecord } from '../record/reading.ts';
import { plotsOf } from '../record/series.ts';
import type { SeriesView } from '../record/series.ts';
import { stateOf } from '../record/shares.ts';
import type { ShareState } from '../record/shares.ts';
import { fileOf } from '../record/file.ts';
import type { FileView } from '../record/file.ts';
import { parseJson } from '../record/json.ts';
import { groundOf, resourceIn, viewOf } from '../record/read.ts';
import type { ReadView } from '../record/read.ts';
import { shownText } from '../record/shown.ts';
import { HOLDING_KEYWORDS, holdsIn } from '../record/holding.ts';
import type { HoldsView } from '../record/holding.ts';
import type { PersonView } from '../record/person.ts';
import { resultViews } from '../record/results.ts';
import type { ResultView } from '../record/results.ts';
import { proofAt } from '../record/proof.ts';
import type { ProofView } from '../record/proof.ts';
import { joined, NOTHING, openFinds, receivedShare, receivedShares, searchParts } from './received.ts';
import type { Opening, Received, SharedFind } from './received.ts';
import { patientsByName } from './known.ts';
import { optionsOf } from '../call-options.ts';
import { markShareSeen } from './new-shares.ts';

/** What is shared with this doctor, with what its opened terms say. */
export interface SharedGrant {
  id: string;
  patient: string;
  /** Who the patient is, by whoever shares it; empty where that was not said. */
  person: PersonView;
  /** What the issuer wrote to go with it. */
  message: string;
  issuer: string;
  issuerName: string;
  issuerRole: string;
  /** How else a doctor is reached; empty for a patient, whose application is nobody's. */
  issuerContact: string;
  home: string;
  createdMs: number;
  expiresAtMs: number;
  state: ShareState;
  threshold: number;
  categories: string[];
  months: string[];
  /** v3-ActReason, or what the issuer wrote. */
  purpose: string;
}

/** A record under a share: found by proven search, not opened yet. */
export interface SharedHit {
  id: string;
  category: string;
  period: string;
  height: number;
  anchoredMs: number;
}

export interface SharedFound {
  hits: SharedHit[];
  proof: ProofView;
  isComplete: boolean;
  /** See `Chart`. */
  wasAsked: boolean;
}

/** A record that was opened through the proxies. */
export interface SharedRecord {
  id: string;
  category: string;
  period: string;
  mediaType: string;
  /** Null when it is no FHIR resource. */
  read: ReadView | null;
  json: string;
  /** A file too large to be shown, when a grant opens it. */
  file: FileView | null;
}

export interface SharedOpened {
  records: SharedRecord[];
  /** Institutions that converted, of those asked; the height of the line that the patient sees. */
  height: number;
  receipts: { name: string; bytes: Uint8Array }[];
  liars: string[];
  refusals: { node: string; code: string }[];
}

export async function shared(context: WorkerContext): Promise<SharedGrant[]> {
  const shares = await receivedShares(context.signedIn().client, optionsOf(context));
  const lines = await Promise.all(shares.map((share) => shareLine(context, share)));
  return lines.toSorted((a, b) => b.createdMs - a.createdMs);
}

export async function sharedGrant(context: WorkerContext, input: { grant: string }): Promise<SharedGrant> {
  const share = await shareIn(context, input.grant);
  await markShareSeen(context.signedIn().client, share.parts);
  return shareLine(context, share);
}

const shareIn = (context: WorkerContext, grant: string): Promise<Received> =>
  receivedShare(context.signedIn().client, idOf(grant), optionsOf(context));

async function shareLine(
  context: WorkerContext,
  { grant, parts, terms, letter }: Received,
): Promise<SharedGrant> {
  const { client } = context.signedIn();
  const options = optionsOf(context);
  const [issuer, patient] = [toHex(grant.issuer), toHex(grant.patient)];
  const [person, names] = await Promise.all([
    client.people.find(grant.issuer, options),
    namesOf(client, [issuer], options),
  ]);
  const profile = person?.role === 'doctor' ? await profileOf(client, person, options) : null;
  const compartments = terms?.compartments.map(({ compartment }) => compartment.name) ?? [];
  const said = { name: letter.patient, born: letter.born };
  const known = said.name === '' ? await patientsByName(context, [patient]) : new Map<string, PersonView>();
  return {
    id: toHex(grant.id),
    patient,
    person: known.get(patient) ?? said,
    message: letter.message,
    issuer,
    issuerName: names.get(issuer) ?? '',
    issuerRole: person?.role ?? '',
    issuerContact: profile?.contact ?? '',
    home: person === undefined ? '' : institutionName(client, person.home),
    createdMs: grant.timeMs,
    expiresAtMs: grant.expiresAtMs,
    state: stateOf(parts.find((part) => stateOf(part) === 'running') ?? grant),
    threshold: grant.threshold,
    categories: [...new Set(compartments.map(({ category }) => category))],
    months: [...new Set(compartments.map(({ period }) => period))].toSorted(),
    purpose: purposeOf(terms?.purpose ?? '')?.code ?? terms?.purpose ?? '',
  };
}

/** What was found in a sign-in, by share and record: to open one no second search is needed. */
const found = new WeakMap<PhrClient, Map<string, SharedFind>>();

export interface SharedSearch {
  grant: string;
  words: string;
  categories: string[];
  /** Only what the newest part of a long log has, while the rest is being read. */
  isFirstLook?: boolean;
}

/** Search under a share. That there was one is a line for the patient; what for, nobody learns. */
export async function searchShared(context: WorkerContext, input: SharedSearch): Promise<SharedFound> {
  const { client } = context.signedIn();
  const options = optionsOf(context);
  const keywords = input.words.trim() === '' ? '*' : input.words;
  const wanted = { keywords, ...(input.isFirstLook === true ? { isFirstLook: true } : {}) };
  const result = await searchParts(client, await shareIn(context, input.grant), wanted, options);
  const mine = found.get(client) ?? new Map<string, SharedFind>();
  found.set(client, mine);
  for (const find of result.finds) mine.set(`${input.grant}/${toHex(find.hit.recordId)}`, find);
  return {
    hits: result.finds
      .filter(({ hit }) => hit.amendedBy === null)
      .filter(
        ({ hit }) => input.categories.length === 0 || input.categories.includes(hit.compartment.category),
      )
      .map(({ hit: { recordId, compartment, height, timeMs } }) => ({
        id: toHex(recordId),
        category: compartment.category,
        period: compartment.period,
        height,
        anchoredMs: timeMs,
      }))
      .toSorted((a, b) => b.anchoredMs - a.anchoredMs),
    proof: await proofAt(client, result.height, options),
    isComplete: result.complete,
    wasAsked: keywords !== '*' && result.matched === 'questions',
  };
}

/** In one press; each 64 of them are one line that the patient sees. */
const OPEN_MAX = 256;

/** Fewer values are read faster one by one. */
const PLOTTED_MIN = 3;

/** What was opened, as pages show it: measured values as plots, everything else one by one. */
export interface SharedContents extends SharedOpened {
  /** Records that this opened, those in plots too. */
  count: number;
  series: SeriesView[];
  /** Of everything that was opened of this share. */
  results: ResultView[];
}

/** Opens records through the institutions: lines that the patient sees, receipts, and then the contents. */
export async function openShared(
  context: WorkerContext,
  input: { grant: string; records: string[] },
): Promise<SharedContents> {
  const { client } = context.signedIn();
  const finds = input.records.flatMap((id) => found.get(client)?.get(`${input.grant}/${id}`) ?? []);
  if (finds.length === 0 || finds.length > OPEN_MAX)
    throw new ClientError('input-invalid', { what: 'records' });
  const opened = await openFinds(client, finds, optionsOf(context));
  const read = readAgain(client, input.grant, opened.records);
  const ground = groundOf(read, undefined);
  const all = seriesOf(read.map(seriesRecord), ground).filter(
    ({ readings }) => readings.length >= PLOTTED_MIN,
  );
  const signs = new Set(all.map(({ sign }) => sign));
  const others = opened.records.filter(
    (record) => !seriesOf([seriesRecord(record)], ground).some(({ sign }) => signs.has(sign)),
  );
  const grants = new Map(finds.map(({ hit, grant }) => [toHex(hit.recordId), toHex(grant)]));
  return {
    count: opened.records.length,
    series: plotsOf(all, { toMs: Date.now() }),
    results: resultViews(read, ground),
    records: others.map((record) => ({
      ...recordOf(record, ground),
      file: sharedFile(record, grants.get(toHex(record.hit.recordId)) ?? ''),
    })),
    ...(await receiptOf(context, opened)),
  };
}

/** Everything that was opened of a share in this sign-in: a curve goes on where the last press ended. */
const opened = new WeakMap<PhrClient, Map<string, Map<string, OpenedRecord>>>();

function readAgain(client: PhrClient, grant: string, records: readonly OpenedRecord[]): OpenedRecord[] {
  const shares = opened.get(client) ?? new Map<string, Map<string, OpenedRecord>>();
  opened.set(client, shares);
  const mine = shares.get(grant) ?? new Map<string, OpenedRecord>();
  shares.set(grant, mine);
  for (const record of records) mine.set(toHex(record.hit.recordId), record);
  return [...mine.values()];
}

/** How it was opened: by whom, in which block, and what proves it. */
async function receiptOf(
  context: WorkerContext,
  { accesses, receipts, liars, refusals }: Opening,
): Promise<Omit<SharedOpened, 'records'>> {
  const { client } = context.signedIn();
  const { height } = await client.head(optionsOf(context));
  return {
    height,
    receipts: receipts.map((bytes, i) => ({
      name: `receipt-${toHex(accesses[i] ?? new Uint8Array()).slice(0, 16)}.json`,
      bytes,
    })),
    liars: liars.map(({ node }) => institutionName(client, node)),
    refusals: refusals.map(({ node, code }) => ({ node: institutionName(client, idOf(node)), code })),
  };
}

/** The key information, as far as it is shared. */
export interface SharedHolds extends SharedOpened, Pick<HoldsView, 'banner' | 'sections'> {
  /** Records that were opened for it. */
  count: number;
  /** Nothing of it can be in a part of a long log that was not read. */
  isComplete: boolean;
}

/** What was opened for it in this sign-in, by share: nothing is asked for twice when more of the log is here. */
const held = new WeakMap<PhrClient, Map<string, Opening>>();

/**
 * Opens the key information within the condition: the same as the patient sees, and what is missing is said.
 * `isFirstLook`: only what the newest part of a long log has.
 */
export async function sharedHolds(
  context: WorkerContext,
  { isFirstLook = false, ...input }: { grant: string; isFirstLook?: boolean },
): Promise<SharedHolds> {
  const { client } = context.signedIn();
  const options = optionsOf(context);
  const share = await shareIn(context, input.grant);
  const wanted = { keywords: '*', anyOf: HOLDING_KEYWORDS, isFirstLook };
  const { finds, complete } = await searchParts(client, share, wanted, options);
  const current = new Map(
    finds.filter(({ hit }) => hit.amendedBy === null).map((find) => [toHex(find.hit.recordId), find]),
  );
  const mine = held.get(client) ?? new Map<string, Opening>();
  held.set(client, mine);
  const before = mine.get(input.grant) ?? NOTHING;
  const known = new Set(before.records.map(({ hit }) => toHex(hit.recordId)));
  const fresh = [...current].flatMap(([id, find]) => (known.has(id) ? [] : [find]));
  const all = joined([before, await openFinds(client, fresh, options)]);
  mine.set(input.grant, all);
  const records = all.records.filter(({ hit }) => current.has(toHex(hit.recordId)));
  // A share never reaches over a whole life: that it holds nothing does not say that there is nothing.
  const { banner, sections } = holdsIn(groundOf(records, undefined), records, 'unshared');
  return {
    // Who it is about was said by whoever shares it, also where her personal details are not shared.
    banner: banner.name === '' ? { ...banner, name: share.letter.patient } : banner,
    sections,
    count: records.length,
    isComplete: complete,
    records: [],
    ...(await receiptOf(context, all)),
  };
}

function sharedFile({ hit, mediaType, resource }: OpenedRecord, grant: string): FileView | null {
  const json = mediaType.includes('json') ? parseJson(resource) : undefined;
  const { category, period: month } = hit.compartment;
  const place = { category, month, patient: toHex(hit.patient), grant };
  return json === undefined ? null : fileOf(json, place);
}

/** A record as a page shows it. */
export function recordOf(record: OpenedRecord, ground: RecordContext): SharedRecord {
  const { hit, mediaType } = record;
  const resource = resourceIn(record);
  return {
    id: toHex(hit.recordId),
    category: hit.compartment.category,
    period: hit.compartment.period,
    mediaType,
    read: resource === undefined ? null : viewOf(resource, ground),
    json: resource === undefined ? '' : shownText(resource),
    file: null,
  };
}
