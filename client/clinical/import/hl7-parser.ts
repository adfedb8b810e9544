/** Imports a file of HL7 v2 messages: bare, in batches (FHS, BHS), or with the MLLP framing of a captured feed. */
import { utf8 } from '#crypto';
import type { Origin, StoredForm } from '../identity/origin.ts';
import { fileDetailsAgree } from '../identity/details.ts';
import { rejection, type ParsedItem, type RejectItem } from './import-item.ts';
import type { OpenRecordsOptions } from './parse-file.ts';
import { readAllBytes, type ByteSource } from '../streams/byte-reader.ts';
import { detectUtf16 } from '../streams/text-decoding.ts';
import { resolveTimeZoneInput } from '../datatypes/time-zone.ts';
import { withoutBom } from '../json-bytes.ts';
import { at, objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { applyMessage, originalKey } from '../hl7/apply-message.ts';
import { formsWithStrictTimes, reportFormsOf, storedFormsOf } from './earlier-conversions/hl7-originals.ts';
import { ChartDraft, Hl7Conflict } from '../hl7/chart-draft.ts';
import { Concern } from '../hl7/concern.ts';
import type { SubjectCharts } from '../hl7/earlier-records.ts';
import { compact, derivedId, instant } from '../hl7/datatypes.ts';
import { Hl7Error } from '../hl7/hl7-error.ts';
import { erasureMarkerOf } from '../hl7/message-content.ts';
import { parseMessage, withoutBlocked, type Hl7Settings, type PatientMessage } from '../hl7/message.ts';
import { isOriginal } from '../codes/hl7-names.ts';
import { findContinued, findRestricted } from '../hl7/restrictions.ts';
import { stageOf } from '../hl7/revision.ts';

/** Maximum file size. The whole file is held in memory, because its last message may correct its first. */
const FILE_BYTES_MAX = 32 * 1024 * 1024;
/**
 * Maximum resources that a file adds for one patient. Each message is compared with the patient's earlier resources,
 * so the time is quadratic.
 */
const PATIENT_RESOURCES_MAX = 20_000;

export async function* parseHl7File(
  source: ByteSource,
  answers: OpenRecordsOptions,
): AsyncGenerator<ParsedItem> {
  const read = await readAllBytes(source, FILE_BYTES_MAX);
  const utf16 = detectUtf16(read);
  const file = utf16 === undefined ? withoutBom(read) : utf8(new TextDecoder(utf16).decode(read));
  // An editor that saves the file as Unicode does not update MSH-18.
  const charset = utf16 !== undefined || file.length < read.length ? 'utf-8' : undefined;
  const localCodes = await answers.loadLocalCodes?.();
  const settings = { zone: resolveTimeZoneInput(answers.zone ?? ''), charset, localCodes };
  const earlier = await answers.earlier?.charts((copy) => {
    const concern = new Concern();
    for (const _ of addMessages(file, new FileCharts(copy, settings, concern), settings));
    return concern;
  });
  const charts = new FileCharts(earlier ?? new Map(), settings);
  yield* addMessages(file, charts, settings);
  yield* charts.items();
}

function* addMessages(file: Uint8Array, charts: FileCharts, settings: Hl7Settings): Generator<RejectItem> {
  for (const item of splitMessages(file)) {
    try {
      if ('kind' in item) yield item;
      // An import has no queue in which a message could wait for staff.
      else
        for (const message of parseMessage(item.bytes, settings))
          yield* charts.add(withoutBlocked(message, ['not-from-patient', 'specimen-rejected']), item.line);
    } catch (error) {
      if (!(error instanceof Hl7Error)) throw error;
      yield error.code === 'zone-missing'
        ? rejection(item.line, error.code)
        : refusal(item.line, error.message);
    }
  }
}

const refusal = (line: number, qualifier: string): RejectItem =>
  rejection(line, 'hl7-refused', { qualifier });

function* splitMessages(file: Uint8Array): Generator<{ line: number; bytes: Uint8Array } | RejectItem> {
  // This encoding has one character for each byte, so positions in the text are positions in the file.
  const text = new TextDecoder('windows-1252')
    .decode(file)
    .replaceAll('\u001C', '\f')
    .replaceAll('\u001A', ' ');
  let open: { line: number; start: number; end: number } | undefined;
  let [line, count, isFramed, isBatch] = [1, 0, false, false];
  function* close(isCut: boolean): ReturnType<typeof splitMessages> {
    if (open !== undefined)
      yield isCut
        ? rejection(open.line, 'file-damaged')
        : { line: open.line, bytes: file.subarray(open.start, open.end) };
    open = undefined;
  }
  for (const { 0: token, index } of text.matchAll(/\r\n|[\r\n\v\f]|[^\r\n\v\f]+/g)) {
    const content = token.replace(/^ï»¿/, '').trimStart();
    const name = /^(MSH|[FB][HT]S)(?![\w ])/.exec(content)?.[1];
    if (token === '\v' || token === '\f') {
      yield* close(isFramed && token === '\v');
      isFramed = token === '\v';
    } else if (/^[\r\n]/.test(token)) line += 1;
    if (content === '') continue;
    if (name !== undefined) yield* close(false);
    if (name === 'MSH') count += 1;
    if (name === 'BTS' && (Number.parseInt(content.slice(4), 10) || count) !== count)
      yield rejection(line, 'file-damaged');
    if (name === 'BHS' || name === 'BTS') [count, isBatch] = [0, name === 'BHS'];
    const end = index + token.length;
    if (name === undefined || name === 'MSH') open = { line, start: end - content.length, ...open, end };
  }
  // The last message of an unfinished frame, batch or OBX may be cut in the middle of a value.
  yield* close(isFramed || isBatch || /[\r\n]OBX(?:\|[^|\r\n\f]*){0,6}$/.test(text));
}

/** The newest version of everything in the file, for each person in it. */
class FileCharts {
  readonly #charts: SubjectCharts;
  readonly #settings: Hl7Settings;
  readonly #concern: Concern | undefined;
  /** The resources that this file has changed, by `Type/id`. */
  readonly #sources = new Map<string, { line: number; recorded: string; subject: string; before: unknown }>();
  /** The number of each subject's resources from earlier files. */
  readonly #earlierCounts: ReadonlyMap<string, number>;
  readonly #digests = new Set<string>();
  /** The restricted resources. They are marked in their origin, because a label would change their import ids. */
  readonly #restricted = new Set<string>();
  /** The forms of the original that last changed each entry. */
  readonly #originals = new Map<string, readonly StoredForm[]>();

  /**
   * @param charts the resources from earlier files; this file's changes are made in place
   * @param concern given in a rehearsal, which only finds out what the file concerns
   */
  constructor(charts: SubjectCharts, settings: Hl7Settings, concern?: Concern) {
    this.#concern = concern;
    this.#charts = charts;
    this.#settings = settings;
    this.#earlierCounts = new Map(Array.from(charts, ([subject, { size }]) => [subject, size]));
  }

  *add(message: PatientMessage, line: number): Generator<RejectItem> {
    const { patient, digest, recorded, unconverted, problems } = message;
    if (this.#digests.has(digest)) return;
    if (message.priorIdentifiers.length > 0)
      return yield refusal(line, 'a merge of patient numbers must go through the server');
    const id = this.#patientIdOf(message);
    const subject = `Patient/${id}`;
    const chart = this.#charts.get(subject) ?? new Map<string, Resource>();
    if (chart.size - (this.#earlierCounts.get(subject) ?? 0) > PATIENT_RESOURCES_MAX)
      return yield rejection(line, 'too-large', { limit: { kind: 'entries', max: PATIENT_RESOURCES_MAX } });
    this.#concern?.add(message);
    const draft = this.#draft(subject, chart);
    draft.isImport = true;
    if (!chart.has(subject)) draft.put({ ...patient, id });
    try {
      applyMessage(draft, message);
    } catch (error) {
      if (!(error instanceof Hl7Conflict)) throw error;
      // What the part lacks may resolve the conflict.
      if (this.#concern) this.#concern.isWholeChart = true;
      return yield refusal(line, error.message);
    }
    this.#digests.add(digest);
    const original = draft.get(originalKey(draft, message));
    const isNew = !chart.has(originalKey(draft, message));
    const restricted = original ? findRestricted(original, draft) : [];
    const continued = findContinued(draft, this.#restricted);
    for (const key of [...restricted, ...continued]) this.#restricted.add(key);
    // A new message may restrict an earlier file's entry without changing it. Its next version carries the mark.
    const marked = isNew ? restricted.filter((key) => !this.#sources.has(key)) : [];
    this.#charts.set(subject, chart);
    // A message already imported from an earlier file still identifies its patient, and its original is
    // counted as already stored.
    const repeated = [subject, originalKey(draft, message)].filter((key) => !this.#sources.has(key));
    for (const key of new Set([...repeated.slice(0, -1), ...draft.changes.keys(), ...repeated, ...marked])) {
      const source = this.#sources.get(key);
      const before = source === undefined ? chart.get(key)?.['meta'] : source.before;
      if (source === undefined || Date.parse(source.recorded) <= Date.parse(recorded))
        this.#sources.set(key, { line, recorded, subject, before });
    }
    const forms =
      isNew && original && !this.#concern
        ? storedFormsOf(original, message.orders).concat(
            formsWithStrictTimes(message, this.#settings, { subject, chart }),
            erasureMarkerOf(original) ?? [],
          )
        : [];
    for (const [key, resource] of draft.changes) chart.set(key, resource);
    for (const key of [...draft.changes.keys(), ...marked])
      if (key !== subject) this.#originals.set(key, forms);
    if (unconverted.length > 0)
      yield rejection(line, 'hl7-unconverted', { qualifier: unconverted.join(', ') });
    for (const qualifier of problems) yield rejection(line, 'hl7-problem', { qualifier });
  }

  #draft(subject: string, chart: ReadonlyMap<string, Resource>): ChartDraft {
    return this.#concern?.draft(subject, chart) ?? new ChartDraft(subject, chart);
  }

  /** Patient numbers in a file are not known to be unique, so one number with conflicting details is two people. */
  #patientIdOf(message: PatientMessage): string {
    const { patient } = message;
    const given = textOf([at(patient, 'name', 'given')].flat()[0])?.toUpperCase();
    const [number] = objectsOf(patient['identifier']);
    const { name, birthDate, gender } = patient;
    const id = derivedId(number?.['system'], number?.['value'] ?? name, birthDate, given);
    const chart = this.#draft(`Patient/${id}`, this.#charts.get(`Patient/${id}`) ?? new Map());
    // A message that was imported before keeps its ids.
    if (chart.get(originalKey(chart, message)) !== undefined) return id;
    return fileDetailsAgree(patient, chart.get(chart.subject) ?? {}) ? id : derivedId(id, name, gender);
  }

  *items(): Generator<ParsedItem> {
    const versions = new Map<string, { line: number; versioned: Resource }>();
    for (const [key, { line, recorded, subject, before }] of this.#sources) {
      const chart = this.#charts.get(subject);
      const resource = chart?.get(key);
      if (resource === undefined) continue;
      const versioned = compact({ ...resource, meta: laterMeta(versionMeta(resource, recorded), before) });
      chart?.set(key, versioned);
      versions.set(key, { line, versioned });
    }
    const reports = reportFormsOf(Array.from(versions.values(), ({ versioned }) => versioned));
    for (const [key, { line, versioned }] of versions) {
      const json = JSON.stringify(versioned);
      const origin: Origin = this.#restricted.has(key) ? { restricted: 'true' } : {};
      const originals = this.#originals.get(key)?.concat(reports.get(key) ?? []);
      const resource = JSON.parse(json) as Resource;
      yield { kind: 'record', line, bytes: utf8(json), resource, origin, ...(originals && { originals }) };
    }
  }
}

/**
 * Metadata that makes a change to an earlier file's resource its next version, even if the message with the
 * change is older.
 */
function laterMeta(meta: JsonObject | undefined, before: unknown): JsonObject | undefined {
  if (before === undefined) return meta;
  const both = objectsOf([meta, before]);
  const times = both.flatMap(({ lastUpdated }) => textOf(lastUpdated) ?? []);
  return {
    versionId: String(Math.max(Number(meta?.['versionId'] ?? 0), Number(at(before, 'versionId') ?? 0) + 1)),
    lastUpdated: times.toSorted((a, b) => Date.parse(a) - Date.parse(b)).at(-1),
  };
}

/** Readers order the versions from different files by time, then by version number. */
function versionMeta(resource: Resource, recorded = ''): JsonObject | undefined {
  const { resourceType, status, issued, reaction, note } = resource;
  if (resourceType === 'Encounter' || (resourceType === 'DocumentReference' && !isOriginal(resource)))
    return { lastUpdated: instant(recorded) };
  // An allergy listed without a reaction must not replace the reaction from an earlier file.
  if (resourceType === 'AllergyIntolerance' && (reaction ?? note) !== undefined)
    return { lastUpdated: instant(recorded) };
  if (resourceType !== 'Observation' && resourceType !== 'DiagnosticReport') return undefined;
  const stage = stageOf(status);
  return {
    versionId: String(stage * 1e10 + Math.max(0, Math.floor(Date.parse(recorded) / 1000))),
    // A preliminary result must not replace a final one just because it was sent later.
    lastUpdated: issued ?? (stage < stageOf('final') ? undefined : instant(recorded)),
  };
}
