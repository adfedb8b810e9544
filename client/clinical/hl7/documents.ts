/** Converts an MDM message to a DocumentReference (v2.5.1, chapter 9). TXA-12 identifies the document. */
import { utf8 } from '#crypto';
import { toBase64 } from '../fhir/attachment.ts';
import { findingOf } from '../laboratory/microbiology.ts';
import { at, lookupOwn, objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { readAttachments } from './attachments.ts';
import { Hl7Conflict, isEqual, keyOf, type ChartDraft } from './chart-draft.ts';
import { commentOf, compact, concept, conceptText, dateTime, instant, localSystem } from './datatypes.ts';
import { Hl7Error } from './hl7-error.ts';
import { readValue } from './observation-value.ts';
import { groupResults, type OrderGroup } from './order-groups.ts';
import { DAMAGED } from './orders.ts';
import { compareRevisions, revisionExtension, revisionOf, type Revision } from './revision.ts';
import type { Segment } from './segments.ts';
import type { SenderContext } from './sender.ts';

const NOT_SENT = { attachment: { title: 'No text or file was sent for this document' } };
/** HL7 table 0270. */
const TYPES: Readonly<Record<string, string>> = {
  AR: 'Autopsy report',
  CD: 'Cardiodiagnostics',
  CN: 'Consultation',
  DI: 'Diagnostic imaging',
  DS: 'Discharge summary',
  ED: 'Emergency department report',
  HP: 'History and physical examination',
  OP: 'Operative report',
  PC: 'Psychiatric consultation',
  PH: 'Psychiatric history and physical examination',
  PN: 'Procedure note',
  PR: 'Progress note',
  SP: 'Surgical pathology',
  TS: 'Transfer summary',
};
/** HL7 table 0271. */
const COMPLETIONS: Readonly<Record<string, string>> = {
  AU: 'final',
  LA: 'final',
  DI: 'preliminary',
  DO: 'preliminary',
  IN: 'preliminary',
  IP: 'preliminary',
  PA: 'preliminary',
};

export interface SentDocument {
  /** The facility and TXA-12; undefined if the document has no number. */
  readonly key: unknown;
  /** The facility and TXA-13, which identify the parent document. */
  readonly parentKey: unknown;
  /** TXA-13 as an identifier, if it has no namespace. */
  readonly parentNumber: JsonObject | undefined;
  readonly relation: 'appends' | 'replaces' | undefined;
  readonly status: 'current' | 'superseded' | 'entered-in-error';
  /** Whether TXA-19 has a value. */
  readonly hasAvailability: boolean;
  readonly docStatus: string | undefined;
  /** The document's content; empty if the message is only a notification. */
  readonly content: readonly JsonObject[];
  /** An addendum's content without our marks, as it is read today and as 0.9.0 read it. Its stored id may derive from either. */
  readonly unmarked: readonly (readonly JsonObject[])[];
  /** Whether the message has only empty OBX segments, or changes a status without a text or file. Neither replaces a text. */
  readonly isNotice: boolean;
  /** Further elements of the DocumentReference. */
  readonly elements: JsonObject;
}

const isDeleted = (obx: Segment): boolean => /^[DW]$/.test(obx.at(11));

/** @throws Hl7Error */
export function readDocument(
  txa: Segment | undefined,
  orders: readonly OrderGroup[],
  event: string,
  context: SenderContext,
): SentDocument {
  if (txa === undefined) throw new Hl7Error('segment-sequence', 'the TXA segment is missing');
  const { facility } = context;
  const [number, parent] = [12, 13].map((position) => txa.field(position).components.find(Boolean) ?? '');
  const relation = /^T0[56]$/.test(event) ? 'appends' : /^T(?:09|10)$/.test(event) ? 'replaces' : undefined;
  // Some senders mark a deletion only in the status of the content, and leave its metadata final.
  const [first, ...rest] = orders.flatMap(({ results }) => results.map(({ obx }) => obx));
  const remains = (obx: Segment): boolean =>
    obx.at(11) === 'C' ||
    (/^[FPRSAB]$/.test(obx.at(11)) &&
      obx.at(2) === first?.at(2) &&
      (obx.at(2) !== 'ED' || obx.at(3) === first.at(3)));
  const isCancelled =
    event === 'T11' ||
    txa.at(19) === 'CA' ||
    (first !== undefined && isDeleted(first) && !rest.some(remains));
  if (number === '' && (isCancelled || (!/^T0[12]$/.test(event) && parent === '')))
    throw new Hl7Error('field-missing', 'TXA-12 must name the document to change');
  if (relation === 'replaces' && parent === '')
    context.problems.add('TXA-13 does not name the document that this one replaces');
  const name = txa.at(2, 2) || (lookupOwn(TYPES, txa.at(2)) ?? txa.at(2));
  const title = txa.text(25) || (orders[0]?.obr.at(4, 2) ?? '');
  const [sameCode] = orders.flatMap(({ results }) => results.filter(({ obx }) => obx.at(3) === txa.at(2)));
  const written = dateTime(txa, 6, context) ?? dateTime(txa, 7, context);
  const standing = orders.map((one) => ({
    ...one,
    results: one.results.filter(({ obx }) => !isDeleted(obx)),
  }));
  // A cancelled addendum may be identified by its text.
  const sent = isCancelled ? orders : standing;
  const read = (mark: string, some: readonly OrderGroup[]): JsonObject[] =>
    readContent(some, context, mark).map((attachment) => ({ attachment }));
  const content = read(' (cancelled)', sent);
  const authors = txa.repetitions(txa.raw(9) === '' ? 5 : 9).slice(0, 8);
  return {
    key: number ? [facility, txa.field(12).components.filter(Boolean)] : undefined,
    parentKey: parent ? [facility, txa.field(13).components.filter(Boolean)] : undefined,
    parentNumber:
      txa.field(13).components.filter(Boolean).length === 1
        ? { system: localSystem('document', facility), value: parent }
        : undefined,
    relation,
    status: isCancelled ? 'entered-in-error' : txa.at(19) === 'OB' ? 'superseded' : 'current',
    hasAvailability: txa.at(19) !== '',
    docStatus: lookupOwn(COMPLETIONS, txa.at(17)),
    content,
    unmarked: relation === 'appends' ? [sent, sent.map(withCapitalBreaks)].map((one) => read('', one)) : [],
    isNotice:
      (/^T0[134]$/.test(event) && !hasBody({ content })) ||
      orders.flatMap(({ results }) => results).every(({ obx, notes }) => obx.raw(5) + notes.join('') === ''),
    elements: compact({
      masterIdentifier: number && { system: localSystem('document', facility), value: number },
      type: {
        ...concept(txa.field(2), facility),
        text: (/^[\d-]*$/.test(name) && (sameCode?.obx.at(3, 2) || title)) || name,
      },
      description: [title, ...(content.length === 0 ? orders.flatMap(({ notes }) => notes) : [])]
        .join('\n')
        .trim(),
      date: instant(written),
      author: authors.map((xcn) => ({
        display: [6, 3, 2]
          .map((part) => xcn.at(part, 1))
          .filter(Boolean)
          .join(' '),
      })),
      context: { period: { start: dateTime(txa, 4, context) ?? written } },
    }),
  };
}

/** An order with `\.BR\` left in its values and comments. */
const withCapitalBreaks = (order: OrderGroup): OrderGroup => ({
  ...order,
  notes: notesWithCapitalBreaks(order),
  results: order.results.map((result) => ({
    ...result,
    obx: result.obx.withCapitalBreaks(),
    notes: notesWithCapitalBreaks(result),
  })),
});

const notesWithCapitalBreaks = ({ notes, segments }: Pick<OrderGroup, 'notes' | 'segments'>): string[] =>
  notes.map((note) => {
    const nte = segments.find((one) => one.name === 'NTE' && commentOf(one) === note);
    return nte ? commentOf(nte.withCapitalBreaks()) : note;
  });

/** Reads the attached files, and joins all other content into one text. */
function readContent(
  orders: readonly OrderGroup[],
  context: SenderContext,
  cancelledMark: string,
): JsonObject[] {
  const groups = orders.flatMap(({ results }) => groupResults(results, new Set(), context));
  const hasSections = new Set(groups.map(({ lines }) => lines[0].at(3, 2))).size > 1;
  const files: JsonObject[] = [];
  const texts = groups.flatMap(({ lines, notes, kind }) => {
    const [obx] = lines;
    if (kind === 'file') {
      const { attachments, isDamaged } = readAttachments(lines, context.problems);
      files.push(...attachments);
      return [...(isDamaged ? [DAMAGED] : []), ...notes];
    }
    const value = readValue(lines, context);
    const text =
      value['valueQuantity'] === undefined ? findingOf(value) : quantityText(value['valueQuantity']);
    const flags = obx.text(8) && ` (${obx.text(8)})`;
    const name = kind === 'value' ? conceptText(obx.field(3)) : hasSections ? obx.at(3, 2) : '';
    const mark = name !== '' && text !== '' && obx.at(11) === 'X' ? cancelledMark : '';
    return [`${name && `${name}: `}${text}${flags}${mark}`, ...notes];
  });
  // Notes on an order and links to images do not count as document content.
  const hasText = groups.some(({ kind, lines }) => kind === 'text' && lines.some((obx) => obx.raw(5) !== ''));
  if (texts.length === 0 && files.length === 0) return [];
  if (!hasText && files.length === 0 && !texts.includes(DAMAGED))
    texts.unshift(`${NOT_SENT.attachment.title}.`);
  const text = [...texts, ...orders.flatMap(({ notes }) => notes)].join('\n').trim();
  return [
    ...files,
    ...(text ? [{ contentType: 'text/plain; charset=utf-8', data: toBase64(utf8(text)) }] : []),
  ];
}

/** Whether a document has a text or a file, rather than the statement that none was sent. */
function hasBody(document: JsonObject | undefined): boolean {
  const [first] = objectsOf(document?.['content']);
  if (at(first, 'attachment', 'url') !== undefined) return true;
  const data = textOf(at(document, 'content', 'attachment', 'data'));
  // The statement's 42 bytes fill whole groups of base64.
  return data !== undefined && !data.startsWith(toBase64(utf8(NOT_SENT.attachment.title)));
}

const quantityText = (quantity: unknown): string =>
  [at(quantity, 'comparator'), JSON.stringify(at(quantity, 'value')), at(quantity, 'unit')]
    .flatMap((part) => textOf(part) || [])
    .join(' ');

/**
 * @returns the key of the DocumentReference
 * @throws Hl7Conflict
 */
// oxlint-disable-next-line complexity -- split `applyDocument` before adding a branch
export function applyDocument(
  draft: ChartDraft,
  document: SentDocument,
  message: { readonly digest: string; readonly sent: string; readonly recorded: string },
  isConfirmed: boolean,
): string {
  const { key, relation, status, docStatus, content, isNotice, elements } = document;
  const idOf = (name: unknown): string => draft.idOf('DocumentReference', 'document', name);
  // An addendum that reuses its parent's number is stored as a separate document, so that it cannot overwrite
  // the parent.
  const isInPlace = relation === 'appends' && isEqual(document.parentKey ?? key, key);
  const parentKey = isInPlace ? key : document.parentKey;
  const ids = isInPlace ? document.unmarked.map((form) => idOf([key, form])) : [];
  const copies = ids.flatMap((one) => draft.get(`DocumentReference/${one}`) ?? []);
  const id = textOf(copies[0]?.['id']) ?? ids[0] ?? idOf(key ?? message.digest);
  const reference = `DocumentReference/${id}`;
  const others = draft.stored('DocumentReference');
  const named = parentKey === undefined ? reference : `DocumentReference/${idOf(parentKey)}`;
  const [numbered, twin] = others.filter(
    (one) => document.parentNumber && isEqual(one['masterIdentifier'], document.parentNumber),
  );
  const parent = numbered && !twin && !isInPlace && !draft.get(named) ? keyOf(numbered) : named;
  const stored = draft.get(reference);
  const isSilent = isNotice && !document.hasAvailability;
  if (stored?.['status'] === 'entered-in-error' && status === 'current' && isSilent) return reference;
  const stage =
    status === 'entered-in-error' ? status : (docStatus ?? textOf(stored?.['docStatus']) ?? 'unknown');
  const revision: Revision = { status: stage, sent: message.sent, issued: message.recorded };
  const verdict = compareRevisions(revision, revisionOf(stored));
  if (verdict === 'unclear' && !isConfirmed) throw new Hl7Conflict('order-unclear');
  const isLinked = (one: Resource, code: string, target: string): boolean =>
    objectsOf(one['relatesTo']).some(
      (link) => link['code'] === code && at(link, 'target', 'reference') === target,
    );
  if (verdict === 'older') {
    // A notification may arrive before the message that has the content.
    if (
      stored?.['status'] !== 'entered-in-error' &&
      (isEqual(stored?.['content'], [NOT_SENT]) || (!hasBody(stored) && hasBody({ content }))) &&
      content.length > 0
    )
      draft.put({ ...stored, resourceType: 'DocumentReference', content });
    return reference;
  }
  const isReplaced =
    (stored?.['status'] === 'superseded' && isSilent) ||
    others.some((one) => isLinked(one, 'replaces', reference));
  const next: Resource = {
    resourceType: 'DocumentReference',
    id,
    subject: { reference: draft.subject },
    date: instant(message.recorded),
    ...stored,
    ...elements,
    ...(relation &&
      parent !== reference && { relatesTo: [{ code: relation, target: { reference: parent } }] }),
    extension: revisionExtension(revision),
    status: status === 'current' && isReplaced ? 'superseded' : status,
    docStatus: docStatus ?? stored?.['docStatus'],
    content:
      content.length > 0 && !(isNotice && hasBody(stored)) ? content : (stored?.['content'] ?? [NOT_SENT]),
  };
  const ofParent = relation === 'appends' ? revisionOf(draft.get(parent)) : undefined;
  const isOrphan =
    ofParent?.status === 'entered-in-error' && compareRevisions(revision, ofParent) === 'older';
  draft.put(status === 'entered-in-error' || isOrphan ? withdrawn(next) : next);
  const replaced = relation === 'replaces' && parent !== reference ? draft.get(parent) : undefined;
  if (replaced?.['status'] === 'current') draft.put({ ...replaced, status: 'superseded' });
  if (status === 'entered-in-error')
    for (const other of [
      ...others.filter((one) => isLinked(one, 'appends', keyOf(next))),
      ...copies.filter((one) => one['id'] !== id),
    ])
      draft.put(withdrawn(other));
  return reference;
}

/**
 * Withdraws a document. A cancelled document may belong to another patient, so its content is kept only in
 * the version history.
 */
const withdrawn = (document: Resource): Resource => ({
  ...document,
  status: 'entered-in-error',
  content: [{ attachment: { title: 'Cancelled by its sender' } }],
});
