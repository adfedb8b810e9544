/**
 * The commands of an actor. Ids are hex. Secret keys and passphrases are never returned. The caller gets hashes of
 * opened records, and the text of what a person would see in a list or an export.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { HOUR_MS } from '#base';
import { fromHex, sha256, toHex, utf8 } from '#crypto';
import { parseBundle, type Resource } from '#client/clinical';
import {
  deviceAnswer,
  emptyProfile,
  resourceRecord,
  type OpenedRecord,
  type PhrClient,
  type Profile,
  type Progress,
  type SearchResult,
  type StudyTerms,
  type UploadRecord,
} from '#client/sdk';
import { retryingFetch } from './instrumented-fetch.ts';
import { bankAccess, convert, forceOpen } from './proxy-requests.ts';
import type { PersonSession } from './session.ts';

export type OnProgress = (progress: Progress) => void;
type Handlers = Record<string, (session: PersonSession, args: never, onProgress: OnProgress) => unknown>;

/** The patient, and the node to use (by default the actor's own). */
interface Chart {
  patient: string;
  via?: string | undefined;
}

interface Selection {
  categories: string[];
  months: string[];
}

type Query = Chart & { categories: string[]; months?: string[]; keywords: string };

interface Application {
  role: 'patient' | 'doctor' | 'researcher';
  home: string;
  profile?: Partial<Profile> | undefined;
}

interface ShareTerms {
  patient: string;
  delegate: string;
  categories: string[];
  expiresAtMs: number;
  mayTreat: boolean;
  threshold: number;
  /** The access request that the share answers. */
  request: string;
}

export interface RecordDigest {
  record: string;
  /** SHA-256 of the resource's bytes. */
  digest: string;
}

export type UploadedDigest = RecordDigest & { category: string; month: string };

const people = {
  async register(session, { role, home, profile }: Application) {
    const init = { role, home: fromHex(home), ...(profile && { profile: { ...emptyProfile, ...profile } }) };
    return (await session.client().people.register(init)).person.status;
  },
  async ownStatus(session) {
    return (await session.client().people.myself())?.status ?? 'unknown';
  },
  async statusOf(session, person: string) {
    return (await session.client().people.find(fromHex(person)))?.status ?? 'unknown';
  },
  async readBlock(session, height: number) {
    return (await session.client().chain.block(height)).transactions.length;
  },
  /** Starts to read the whole chain. @returns whether a block came */
  async readChain(session) {
    const { done } = await session.client().chain.blocks({ from: 1 }).next();
    return !done;
  },
  async waiting(session, home: string) {
    return (await session.client().people.waiting(fromHex(home))).map(({ id }) => toHex(id));
  },
  /** @returns how many approvals the person still needs */
  async approve(session, person: string) {
    return (await session.client().people.approve(fromHex(person))).remaining;
  },
  async refuse(session, { person, reason }: { person: string; reason: string }) {
    await session.client().people.refuse(fromHex(person), reason);
  },
  async assign(session, { patient, doctor }: { patient: string; doctor: string }) {
    const { height } = await session.client().care.assign(fromHex(patient), fromHex(doctor));
    return { height };
  },
  async acceptAssignment(session, doctor: string) {
    const { height } = await session.client().care.acceptAssignment(fromHex(doctor), { writeName: true });
    return { height };
  },
  /** @returns the number of categories whose seeds the person can open */
  async fetchKeys(session, patient: string) {
    return (await session.client().care.fetchKeys(fromHex(patient))).categories.length;
  },
  /** Run by a device: returns its public keys and its consent to be paired with this patient. */
  answerPatient(session, patient: string) {
    const { backend, chainId } = session.client();
    return deviceAnswer(backend, { chainId, patient: fromHex(patient) }, session.keys);
  },
  async enrolDevice(session, init: ReturnType<typeof deviceAnswer> & Selection) {
    return toHex((await session.client().care.enrolDevice(init)).device);
  },
} satisfies Handlers;

const records = {
  uploadBundle(session, { file, ...chart }: Chart & { file: string }, onProgress) {
    const { entries } = parseBundle(new Uint8Array(readFileSync(file)));
    const resources = entries.map(({ bytes, resource }) => resourceRecord(resource, { bytes }));
    return upload(session, chart, resources, onProgress);
  },
  uploadResources(session, { resources, ...chart }: Chart & { resources: readonly object[] }, onProgress) {
    return upload(
      session,
      chart,
      resources.map((resource) => resourceRecord(resource)),
      onProgress,
    );
  },
  uploadNote(
    session,
    {
      category,
      month,
      text,
      keywords,
      ...chart
    }: Chart & { category: string; month: string; text: string; keywords: string[] },
    onProgress,
  ) {
    const note = {
      resourceType: 'Basic',
      code: { text: 'note' },
      extension: [{ url: 'urn:phr-mesh:note', valueString: text }],
    };
    const resource = utf8(JSON.stringify(note));
    return upload(session, chart, [{ resource, category, month, keywords }], onProgress);
  },
  search: (session, query: Query) => search(session, session.client(query.via), query),
  /**
   * Runs a search in which one bit of every proven response is flipped in transit. The client must reject it.
   */
  searchTampered: (session, query: Query) => search(session, session.tamperedClient(query.via), query),
  /** Opens hits of this process's earlier searches. */
  async open(session, { records: ids, via }: { records: string[]; via?: string }, onProgress) {
    const opened = await session.client(via).records.openAll(session.recall(ids), { onProgress });
    return opened.map(digestOf);
  },
} satisfies Handlers;

const sharing = {
  async requestAccess(session, { patient, to, message }: { patient: string; to: string; message: string }) {
    const init = { patient: fromHex(patient), to: fromHex(to), message };
    return toHex((await session.client().sharing.requestAccess(init)).request);
  },
  async share(session, { patient, delegate, request, ...rest }: ShareTerms) {
    const chart = session.client().chart({ patient: fromHex(patient) });
    const { grant, height } = await chart.share({
      ...rest,
      delegate: fromHex(delegate),
      request: fromHex(request),
    });
    return { grant: toHex(grant), height };
  },
  /** Ends a share of the person's own record, or withdraws her from a study. */
  async revoke(session, grant: string) {
    const { height } = await session.client().chart().revoke(fromHex(grant));
    return { height };
  },
  /** Lists everything that a grant covers in these categories. */
  async searchShared(session, { grant, categories }: { grant: string; categories: string[] }) {
    const query = { grant: fromHex(grant), categories, keywords: '*' };
    return remember(session, await session.client().sharing.search(query));
  },
  async openShared(session, args: { grant: string; records: string[] }, onProgress) {
    const begun = performance.now();
    const init = { grant: fromHex(args.grant), hits: session.recall(args.records) };
    const { records: opened, accesses } = await session.client().sharing.openShared(init, { onProgress });
    return { opened: opened.map(digestOf), accesses: accesses.map(toHex), ms: performance.now() - begun };
  },
  bankAccess: (session, args: { grant: string; records: string[] }) =>
    bankAccess(session.client(), fromHex(args.grant), session.recall(args.records)),
  convert,
  forceOpen,
} satisfies Handlers;

const treatment = {
  /** The terms of a colleague's share: whose record it is, and what he may write. */
  async readShare(session, grant: string) {
    const chart = session.client().chart({ grant: fromHex(grant) });
    const share = await chart.receivedShare();
    return { patientName: share?.letter.patient ?? '', treatment: await chart.treatment() };
  },
  async urgentValues(session) {
    const { items, complete } = await session.client().worklist.list();
    const urgent = items.flatMap((item) =>
      item.kind === 'urgent-value' ? { id: item.id, record: toHex(item.record), text: item.text } : [],
    );
    return { urgent, complete };
  },
  async acknowledge(session, id: string) {
    const { worklist } = session.client();
    for (const item of (await worklist.list()).items) if (item.id === id) await worklist.acknowledge(item);
  },
  /** Searches a share for words. */
  async findEntries(session, { grant, text }: { grant: string; text: string }) {
    const { entries } = await session
      .client()
      .chart({ grant: fromHex(grant) })
      .search({ text });
    return entries.map(({ id }) => ({ record: toHex(id) }));
  },
  async changeDose(
    session,
    { grant, record, ...change }: { grant: string; record: string; dose: string; reason: string },
  ) {
    await session
      .client()
      .chart({ grant: fromHex(grant) })
      .changeDose(fromHex(record), change);
  },
  async writeShared(session, { grant, resource }: { grant: string; resource: Resource }) {
    await session
      .client()
      .chart({ grant: fromHex(grant) })
      .create(resource);
  },
} satisfies Handlers;

const studies = {
  async invite(session, { patient, study }: { patient: string; study: StudyTerms }) {
    return toHex((await session.client().studies.invite({ patient: fromHex(patient), study })).request);
  },
  async joinStudy(session, request: string) {
    await session.client().studies.accept(fromHex(request));
  },
  async declineStudy(session, request: string) {
    await session.client().studies.decline(fromHex(request));
  },
  async participants(session) {
    return (await session.client().studies.list()).studies.flatMap(({ participants }) =>
      participants.map(({ patient, status, grants }) => ({
        patient: toHex(patient),
        status,
        grants: grants.map((grant) => toHex(grant)),
      })),
    );
  },
  /** @returns the table of values as CSV, and the resources as NDJSON */
  async exportStudy(session, protocol: string) {
    const csv: Uint8Array[] = [];
    const ndjson: Uint8Array[] = [];
    const { complete, patients, withdrawn } = await session.client().studies.export(protocol, {
      csv: (bytes) => csv.push(bytes),
      ndjson: (bytes) => ndjson.push(bytes),
    });
    return {
      complete,
      patients,
      withdrawn,
      csv: String(Buffer.concat(csv)),
      ndjson: String(Buffer.concat(ndjson)),
    };
  },
} satisfies Handlers;

const emergencies = {
  /** Opts in to emergency access by distributing key shares to the institutions. */
  async shareForEmergency(session, patient: string) {
    await session.client().emergencies.optIn({ patient: fromHex(patient) });
  },
  async requestEmergency(session, { patient, text }: { patient: string; text: string }) {
    const init = { patient: fromHex(patient), reason: 'ETREAT', text, lifetimeMs: HOUR_MS } as const;
    return toHex((await session.client().emergencies.request(init)).emergency);
  },
  async countersignEmergency(session, emergency: string) {
    await session.client().emergencies.countersign(fromHex(emergency));
  },
  async openEmergency(session, emergency: string) {
    const begun = performance.now();
    const { records: opened, receipts } = await session.client().emergencies.open(fromHex(emergency));
    return { opened: opened.map(digestOf), receipts, ms: performance.now() - begun };
  },
  async endEmergency(session, emergency: string) {
    await session.client().emergencies.end(fromHex(emergency));
  },
  async emergencyNotices(session) {
    const notices = await session.client().emergencies.notices();
    return notices.map(({ duty, emergency: { phase, doctor } }) => ({ phase, duty, doctor: toHex(doctor) }));
  },
  /** Makes a new deposit. @returns how many emergency records moved to a new generation */
  async renewEmergency(session, patient: string) {
    return (await session.client().emergencies.renew({ patient: fromHex(patient) })).moved;
  },
} satisfies Handlers;

const audit = {
  /** Other people's changes to the person's own record. */
  async news(session) {
    const { charts } = await session.client().news.list();
    return charts.flatMap(({ items }) =>
      items.map(({ kind, action, author, text }) => ({
        kind,
        action,
        author: author && toHex(author.id),
        text,
      })),
    );
  },
  /** The list is proven to be complete up to block `height`. */
  async whoHasSeen(session, patient: string) {
    const { lines, height } = await session.client().audit.whoHasSeen(fromHex(patient));
    return {
      lines: lines.map((line) => ({
        kind: line.kind,
        transaction: toHex(line.transaction),
        height: line.height,
        actor: toHex(line.actor),
        grant: line.grant === null ? null : toHex(line.grant),
        records: line.records.map(toHex),
      })),
      height,
    };
  },
  async exportAudit(session, { patient, file }: { patient: string; file: string }) {
    const bytes = await session.client().audit.export(fromHex(patient));
    writeFileSync(file, bytes);
    return { bytes: bytes.length };
  },
} satisfies Handlers;

const controls = {
  /** Leaks a word on purpose, to show that the leak scan would detect it. */
  async sendUnencrypted(_session, { nodeUrl, word }: { nodeUrl: string; word: string }) {
    const response = await retryingFetch(`${nodeUrl}/api/v1/status`, { headers: { 'x-control': word } });
    await response.arrayBuffer();
  },
} satisfies Handlers;

export const HANDLERS = {
  ...people,
  ...records,
  ...sharing,
  ...treatment,
  ...studies,
  ...emergencies,
  ...audit,
  ...controls,
};

async function upload(
  session: PersonSession,
  { patient, via }: Chart,
  sent: readonly UploadRecord[],
  onProgress: OnProgress,
) {
  const client = session.client(via);
  const uploaded = await client.records.upload({ patient: fromHex(patient), records: sent }, { onProgress });
  return {
    records: uploaded.map(({ recordId }, index): UploadedDigest => {
      const { resource = new Uint8Array(), category = '', month = '' } = sent[index] ?? {};
      return { record: toHex(recordId), digest: toHex(sha256(resource)), category, month };
    }),
    /** The smallest number of institutions that signed for any record of this upload. */
    holdersMin: Math.min(...uploaded.map(({ holders }) => holders)),
  };
}

async function search(session: PersonSession, client: PhrClient, query: Query) {
  const begun = performance.now();
  const { patient, via: _via, ...selection } = query;
  const result = await client.records.search({ ...selection, patient: fromHex(patient) });
  return { ...remember(session, result), ms: performance.now() - begun };
}

/** Keeps the hits in the session, so that only their ids are sent to the parent. */
function remember(session: PersonSession, { hits, height, complete, lanes, proofs }: SearchResult) {
  for (const hit of hits) session.hits.set(toHex(hit.recordId), hit);
  const found = hits.map((hit) => ({ record: toHex(hit.recordId), generation: hit.compartment.generation }));
  return { hits: found, height, complete, lanes, proofs };
}

function digestOf({ hit, resource }: OpenedRecord): RecordDigest {
  return { record: toHex(hit.recordId), digest: toHex(sha256(resource)) };
}
