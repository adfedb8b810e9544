/** What a faulty writer does, drawn from a seed. */
import { toHex, utf8 } from '#crypto';
import { extractResource, monthAt, PERIOD_ALL, type Resource } from '#client/clinical';
import { resourceRecord, SUMMARY_KEYWORD, type UploadRecord } from '#client/sdk';
import { NO_HISTORY, type CheckpointEntry } from '../../../client/sdk/reading/checkpoint/format.ts';
import {
  SUMMARY_FORMAT_KEYWORD,
  SUMMARY_READING_KEYWORD,
} from '../../../client/sdk/reading/emergency/summary-document.ts';
import { setAsideNote } from '../../../client/sdk/reading/entries/unreadable-records.ts';
import { EXTRACT_KEYWORD, FILE_PART_KEYWORD } from '../../../client/sdk/records/search/tag-match.ts';
import { RESOURCE_KINDS, resourceOf, type Entry, type Kind } from '../../unit/sdk/views/entries.ts';
import { Tab } from '../../unit/sdk/views/tab.ts';
import type { Random } from '../consensus/random.ts';
import { linkedTo, NO_RESOURCE, ODD_RESOURCE } from './content.ts';
import { DAMAGE, type Forger, type Tampering } from './forge.ts';
import type { Scene, Stored, Writer } from './scene.ts';

export interface Stage extends Scene {
  readonly writer: Writer;
  readonly forger: Forger;
  readonly random: Random;
  /** Notes a choice, for the report of a failure. */
  readonly tell: (what: string) => void;
}

/** THREAT-MODEL.md says what a writer can still do with these. */
export type Claim = 'checkpoint' | 'summary' | 'extract' | 'newer value';

/** What a fault has left in the chart. */
export interface Effect {
  /** The kind of a new entry that nobody can read, and that its readers must be told about. */
  readonly unreadable?: Kind | undefined;
  /** The entry that it names as its predecessor, or whose derived data it falsifies. */
  readonly target?: Entry;
  /** Whether it is a readable version of `target` from somebody who may replace that. The history then shows both. */
  readonly replaces?: boolean;
  /** A false statement that its writer is entitled to make, and that some views believe. */
  readonly claims?: Claim;
}

const choose = <T>({ random, tell }: Stage, table: Readonly<Record<string, T>>): T => {
  const name = random.pick(Object.keys(table));
  tell(name);
  return table[name]!;
};

const kindsOf = (writer: Writer): readonly Kind[] =>
  writer === 'sensor' ? ['pulse', 'result', 'allergy'] : RESOURCE_KINDS;

function draft(
  { world, writer }: Stage,
  kind: Kind,
): { resource: Resource; record: UploadRecord & { nonce: Uint8Array } } {
  const entry = { kind, by: writer, name: 'Faulty', word: 'faulty', isEnded: false, isWithheld: false };
  const resource = resourceOf(entry, world.patient, new Date(world.now).toISOString());
  return { resource, record: { ...resourceRecord(resource), nonce: world.network.backend.random(32) } };
}

function drawKind(stage: Stage): Kind {
  const kind = stage.random.pick(kindsOf(stage.writer));
  stage.tell(kind);
  return kind;
}

function drawTarget({ entries, random, tell, writer }: Stage): Entry & Stored {
  const target = random.pick(entries.filter(({ kind }) => kindsOf(writer).includes(kind)));
  tell(`${target.by}'s ${target.kind}`);
  return target;
}

/** Writes a record with one fault in its sealing or its content, and returns whether it is surely unreadable. */
async function spoil(
  stage: Stage,
  resource: Resource,
  record: Parameters<Forger['write']>[0],
): Promise<boolean> {
  const { forger, random, world } = stage;
  const table = random.pick([DAMAGE, NO_RESOURCE, ODD_RESOURCE, ODD_RESOURCE]);
  const tampering: Tampering = table === DAMAGE ? choose(stage, DAMAGE)(random, world.network.backend) : {};
  const bytes =
    table === DAMAGE ? record.resource : choose(stage, table as typeof NO_RESOURCE)(resource, random);
  await forger.write({ ...record, resource: bytes }, tampering);
  return table !== ODD_RESOURCE;
}

async function entry(stage: Stage): Promise<Effect> {
  const kind = drawKind(stage);
  const { resource, record } = draft(stage, kind);
  const isUnreadable = await spoil(stage, resource, record);
  return isUnreadable ? { unreadable: kind } : {};
}

/** The patient may change or erase what she or her device wrote, and a treating colleague anything in his share. */
const mayReplace = (writer: Writer, { by }: Entry): boolean =>
  writer === 'carl' || by === writer || (writer === 'pat' && by === 'sensor');

async function version(stage: Stage): Promise<Effect> {
  const target = drawTarget(stage);
  const { resource, record } = draft(stage, target.kind);
  const isUnreadable = await spoil(stage, resource, { ...record, amends: target });
  return { target, replaces: !isUnreadable && mayReplace(stage.writer, target) };
}

/** A version that searches do not find where its predecessor is. */
async function hiddenVersion(stage: Stage): Promise<Effect> {
  const target = drawTarget(stage);
  const { record } = draft(stage, target.kind);
  const hidden = choose<Partial<UploadRecord>>(stage, {
    'without keywords': { keywords: [] },
    'as the part of a file': { keywords: [FILE_PART_KEYWORD], isUnlisted: true },
    'in another category': { category: target.kind === 'pulse' ? 'laboratory' : 'vital-signs' },
    'as a refiled version': { nonce: target.recordId },
    'as a picture': { mediaType: 'image/png' },
  });
  await stage.forger.write({ ...record, ...hidden, amends: target });
  // A colleague's version counts only if it is listed in its predecessor's category.
  const counts = stage.writer !== 'carl' || !(hidden.isUnlisted ?? hidden.category ?? hidden.nonce);
  return { target, replaces: counts && mayReplace(stage.writer, target) };
}

/** A version of itself, of nothing or of another chart's record, on the ledger or only by its content. */
async function falseLink(stage: Stage): Promise<Effect> {
  const { forger, foreign, world } = stage;
  const { resource, record } = draft(stage, drawKind(stage));
  const named = choose(stage, {
    itself: { ...foreign, recordId: forger.idOf(record.nonce) },
    nothing: { ...foreign, recordId: world.network.backend.random(32) },
    'another chart': foreign,
  });
  const id = toHex(named.recordId);
  const copy = {
    kind: 'doctor',
    writer: id,
    patient: toHex(world.person('dad').id),
    record: id,
    timeMs: 1,
    isImported: false,
  } as const;
  const link = choose<Partial<UploadRecord>>(stage, {
    'on the ledger': { amends: named },
    'by a keyword': { keywords: [`replaces:${id}`, ...record.keywords] },
    'by its origin': { origin: { fullUrl: `urn:uuid:${id}`, corrects: id, corrected: id, correctionOf: id } },
    'as a copy': { origin: { copy, duplicate: copy.patient } },
    'by references': { resource: utf8(JSON.stringify(linkedTo({ ...resource, id }, id))) },
  });
  await forger.write({ ...record, ...link });
  return {};
}

/** A later import that has the id of somebody's entry, or a stop of it. */
async function namesake(stage: Stage): Promise<Effect> {
  const { world, writer, random } = stage;
  const target = drawTarget(stage);
  const later = new Date(world.now + 60_000).toISOString();
  const resource = {
    ...resourceOf({ ...target, word: 'faulty' }, world.patient, later),
    meta: { versionId: '9', lastUpdated: later },
    ...(random.chance(0.5) && { status: 'entered-in-error' }),
  };
  const record = {
    ...draft(stage, target.kind).record,
    ...resourceRecord(resource),
    origin: { file: 'a.json' },
  };
  await stage.forger.write(record);
  return {
    target,
    replaces: mayReplace(writer, target),
    ...(target.kind === 'result' && { claims: 'newer value' }),
  };
}

/** It is all that derived data adds to the lists. */
const letterOf = ({ entries }: Scene): Entry & Stored =>
  entries.find(({ kind }) => kind === 'structured letter')!;

async function extract(stage: Stage): Promise<Effect> {
  const { world, writer, foreign, forger, random } = stage;
  const target = letterOf(stage);
  const { record: base } = draft(stage, 'allergy');
  const source = choose(stage, {
    'of the letter': target.recordId,
    'of itself': forger.idOf(base.nonce),
    'of another chart': foreign.recordId,
  });
  const date = new Date(world.now).toISOString();
  const resource = {
    ...extractResource({ section: 'allergies', sources: [], parts: [], date }, [toHex(source)]),
    section: [{ emptyReason: { coding: [{ code: 'nilknown' }] } }],
  };
  const real = random.chance(0.3) ? stage.extract : undefined;
  if (real) stage.tell('as a version of the true one');
  const record = {
    ...base,
    resource: utf8(JSON.stringify(resource)),
    month: monthAt(world.now),
    keywords: [EXTRACT_KEYWORD, FILE_PART_KEYWORD],
    isUnlisted: true,
    ...(real && { amends: real }),
  };
  if (random.chance(0.5)) await forger.write(record);
  else await spoil(stage, resource, record);
  return { target, ...(real && writer === 'pat' && { claims: 'extract' }) };
}

/** Only a clinician's note counts, and only for a record that does not open. */
async function setAside(stage: Stage): Promise<Effect> {
  const target = drawTarget(stage);
  const { record } = draft(stage, target.kind);
  const note = setAsideNote({ category: record.category, period: record.month }, [target]);
  await stage.forger.write({ ...note, nonce: record.nonce });
  return {};
}

async function summary(stage: Stage): Promise<Effect> {
  const { world, forger, random, tell } = stage;
  const resource = {
    resourceType: 'Bundle',
    type: 'document',
    timestamp: random.pick(['9999-01-01T00:00:00Z', new Date(world.now).toISOString()]),
    entry: [
      { resource: { resourceType: 'Composition', section: [] } },
      { resource: { resourceType: 'Patient' } },
    ],
  };
  const record = {
    ...draft(stage, 'allergy').record,
    resource: utf8(JSON.stringify(resource)),
    category: 'emergency',
    month: PERIOD_ALL,
    keywords: ['type:bundle', SUMMARY_KEYWORD, SUMMARY_FORMAT_KEYWORD, SUMMARY_READING_KEYWORD],
    ...choose(stage, { 'beside the true one': {}, 'in place of the true one': { amends: stage.summary } }),
  };
  const isUnreadable = random.chance(0.7) ? await spoil(stage, resource, record) : undefined;
  if (isUnreadable === undefined) await forger.write(record);
  const target = letterOf(stage);
  if (random.chance(0.6)) return { target };
  tell('confirmed');
  await forger.confirmSummary();
  return isUnreadable ? { target } : { claims: 'summary' };
}

async function checkpoint(stage: Stage): Promise<Effect> {
  const { world, foreign, random } = stage;
  await using tab = new Tab(world, 'pat');
  const { client, chart } = tab;
  const { hits } = await chart.records.find({});
  const { height, timeMs, byPeople, erasures } = await client.checkpoints.load(world.patient);
  const misfiled = (change: object): CheckpointEntry[] =>
    hits.map(({ recordId, compartment }) => ({ recordId, compartment: { ...compartment, ...change } }));
  const { compartment } = hits[0]!;
  const lists = {
    'that omits entries': [],
    'with wrong months': misfiled({ period: '1999-01' }),
    'with wrong categories': misfiled({ category: 'imaging' }),
    'with unknown keys': misfiled({ generation: 77 }),
    'that lists another chart': [{ recordId: foreign.recordId, compartment }],
    'that lists nothing real': [{ recordId: world.network.backend.random(32), compartment }],
    'that lists everything twice': [...hits, ...hits],
  };
  const list = choose<readonly CheckpointEntry[]>(stage, lists);
  const names = ['identity', 'emergency', 'summaries', 'key', 'banner', 'appointments', 'measurements'];
  await client.checkpoints.save(world.patient, {
    height,
    timeMs: random.pick([timeMs, timeMs, 0, Number.MAX_SAFE_INTEGER]),
    byPeople: random.pick([byPeople, 0, 1e9]),
    erasures,
    lists: Object.fromEntries(names.map((name) => [name, list])),
    history: NO_HISTORY,
  });
  return list.length === 0 ? { claims: 'checkpoint' } : {};
}

type Fault = (stage: Stage) => Promise<Effect>;

const OF_ANYBODY: Readonly<Record<string, Fault>> = {
  'an entry': entry,
  'another entry': entry,
  'a version': version,
  'a hidden version': hiddenVersion,
  'a false link': falseLink,
  'a namesake': namesake,
  'an extract': extract,
  'a note that sets aside': setAside,
};

/** Only a holder of the patient's keys can write a summary or a checkpoint. */
export const drawFault = (stage: Stage): Fault =>
  choose(stage, {
    ...OF_ANYBODY,
    ...(stage.writer === 'pat' && { 'a summary': summary, 'a checkpoint': checkpoint }),
  });
