/**
 * Merges an order into a record, as a DiagnosticReport and its Observations. The report holds the revision of each result,
 * so a result that is only repeated gets no new version and raises no second alert.
 */
import { DAY_MS } from '#base';
import { at, objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { Hl7Conflict, isEqual, keyOf, type ChartDraft, type IsConfirmed } from './chart-draft.ts';
import { compact, derivedId, instant, withNotes } from './datatypes.ts';
import { IsolateFinder } from './isolates.ts';
import type { PatientMessage } from './message.ts';
import { withoutImpliedLoinc } from '../meaning/feed-result.ts';
import { HL7_REPLACED_URL } from '../codes/hl7-names.ts';
import { resultId, type Order, type Result } from './orders.ts';
import {
  findReplaced,
  isOutdated,
  isReportText,
  withEarlierNotes,
  withWholeText,
} from './replaced-results.ts';
import {
  compareRevisions,
  isWithdrawn,
  revisionExtension,
  revisionOf,
  stageOf,
  type Revision,
} from './revision.ts';
import { PADDING } from './segments.ts';
import { refersTo, sentOrders } from './sent-orders.ts';
import {
  COLLECTION_SHIFT_MS_MAX,
  hasNumber,
  hasOrderKey,
  OBSERVED_URL,
  ORDER_SYSTEM,
  resultEntry,
  storedResults,
  storedTest,
  timeOf,
  type StoredResult,
} from './stored-report.ts';

type Update = Pick<Result, 'kind' | 'span' | 'status' | 'isStatusOnly' | 'elements' | 'attachments'>;

const hasSameValue = (a: JsonObject, b: JsonObject): boolean =>
  ['valueQuantity', 'valueString', 'valueCodeableConcept'].every((name) => isEqual(a[name], b[name]));
const withoutPadding = (text: unknown): string | undefined => textOf(text)?.replaceAll(PADDING, '');
const detailsOf = ({ bodySite, specimen, note }: JsonObject): JsonObject => ({ bodySite, specimen, note });
const isRevised = (status: unknown): boolean => status === 'corrected' || status === 'entered-in-error';
const sitesOf = (results: readonly JsonObject[]): string[] =>
  results.flatMap(({ bodySite }) => textOf(at(bodySite, 'text'))?.toLowerCase() ?? []);

const isFromResultMessage = (draft: ChartDraft, report: Resource): boolean =>
  draft
    .stored('DocumentReference')
    .some(
      (one) =>
        /^(?:ORU|OUL) /.test(String(one['description'])) && refersTo(at(one, 'context', 'related'), report),
    );

/** An order of one result, with the key of the stored result that it corrects and that result's report. */
interface Correction {
  readonly order: Order;
  readonly report: Resource;
  readonly reference: string;
}

/** Selects the orders that change or withdraw a stored number or flagged result of the same test and time. */
export function findCorrections(draft: ChartDraft, orders: readonly Order[]): Correction[] {
  const reports = orders.length === 0 ? [] : draft.stored('DiagnosticReport');
  return orders.flatMap((order) => {
    const { key, collected, block } = order;
    const [result] = order.results;
    if (result === undefined || block !== undefined) return [];
    const { test, subId, status, elements } = result;
    // An unmarked value may be a second one of that day, or a quotation of the laboratory's report.
    const isMarked = status === 'corrected' || isWithdrawn(status);
    if (!isMarked && !instant(textOf(elements['effectiveDateTime']) ?? collected)) return [];
    const isChanged = (stored: Resource | undefined): boolean =>
      stored !== undefined &&
      (stored['valueQuantity'] ?? stored['interpretation']) !== undefined &&
      timeOf(stored) === timeOf({ effectiveDateTime: collected, ...elements }) &&
      (isWithdrawn(status) || !(hasSameValue(elements, stored) || hasSameValue(elements, {})));
    return reports
      .filter(
        (report) => hasOrderKey(report, key) && !(Math.abs(timeOf(report) - Date.parse(collected ?? '')) > 0),
      )
      .filter((report) => isMarked || !isFromResultMessage(draft, report))
      .map((report) => ({ order, report, reference: `Observation/${resultId(report['id'], test, subId)}` }))
      .filter(({ reference }) => isChanged(draft.get(reference)))
      .slice(0, 1);
  });
}

export class OrderMerge {
  readonly #draft: ChartDraft;
  readonly #order: Order;
  readonly #revision: Revision;
  readonly #isConfirmed: IsConfirmed;
  /** Whether the results come from an admission or a document, without their order's notes. */
  readonly #isIncidental: boolean;
  readonly #sites: readonly string[];
  readonly #id: string;
  readonly #stored: Resource | undefined;
  readonly #results: readonly StoredResult[];
  /** The entries of `DiagnosticReport.result`, by reference. */
  readonly #entries: Map<string, JsonObject>;
  #attachments: JsonObject[];
  /** The results in each of the report's originals, newest first. They are read on demand. */
  #sent: JsonObject[][] | undefined;

  constructor(
    draft: ChartDraft,
    order: Order,
    { type, sent, digest, orders }: PatientMessage,
    isConfirmed: IsConfirmed,
  ) {
    this.#draft = draft;
    this.#order = order;
    this.#sites =
      order.category === 'vital-signs' ? [] : sitesOf(order.results.map(({ elements }) => elements));
    this.#isIncidental = type === 'ADT' || type === 'MDM';
    this.#isConfirmed = isConfirmed;
    this.#revision = { status: order.status, sent, issued: order.issued };
    const occasion = order.collected === undefined ? order.isNumbered || digest : Date.parse(order.collected);
    const id = derivedId(draft.subject, order.key, occasion);
    const isTaken = draft
      .stored('DiagnosticReport')
      .some((one) => one['id'] === id && this.#isOfOtherSite(one));
    this.#id = textOf(this.#findReport(orders)?.['id']) ?? (isTaken ? derivedId(id, this.#sites[0]) : id);
    this.#stored = draft.get(`DiagnosticReport/${this.#id}`);
    this.#results = storedResults(draft, this.#stored);
    this.#entries = new Map(
      objectsOf(this.#stored?.['result']).map((entry) => [String(entry['reference']), entry]),
    );
    this.#attachments = objectsOf(this.#stored?.['presentedForm']);
  }

  /**
   * @param earlierReports the keys of the reports already applied from the same message
   * @returns the key of the report
   * @throws Hl7Conflict
   */
  apply(earlierReports: readonly string[]): string {
    const order = this.#order;
    const standing = this.#results.filter(({ resource }) => !isWithdrawn(resource['status']));
    const results = order.results.map((result) => withWholeText(result, standing));
    const ids = new Map(results.map((result) => [result, this.#resultId(result, results)]));
    const { replaced, overtaken } = findReplaced({
      order,
      revision: this.#revision,
      ids,
      standing,
      storedStatus: this.#stored?.['status'],
      isConfirmed: this.#isConfirmed,
    });
    const listed = new Set(ids.values());
    const isKept = (one: StoredResult): boolean => !listed.has(one.id) && !replaced.has(one);
    this.#requireAllSiblings(ids, standing.filter(isKept));
    const isolates = new IsolateFinder(this.#draft, order, ids, earlierReports);
    for (const [result, id] of ids)
      if (!overtaken.has(result))
        this.#mergeResult(
          id,
          this.#asStored(id, this.#withTime(id, this.#withIsolate(id, result, isolates))),
        );
    for (const one of replaced) this.#replace(one);
    if (isWithdrawn(order.status))
      for (const { id, resource, kind, span } of this.#results.filter(isKept))
        if (resource['status'] !== 'entered-in-error')
          this.#mergeResult(id, {
            kind,
            span,
            status: order.status,
            elements: resource,
            attachments: [],
            isStatusOnly: false,
          });
    const isWhole = !this.#results.some(
      (one) => isKept(one) && one.resource['status'] !== 'entered-in-error',
    );
    const report = this.#report(isWhole ? [...listed] : []);
    this.#draft.put(report);
    return keyOf(report);
  }

  /**
   * Finds the stored report for the same specimen. Only a correction or a final report may change the
   * collection time.
   * @param orders all orders of the message. A report that one of them names by its time belongs to that one.
   */
  #findReport(orders: readonly Order[]): Resource | undefined {
    const { key, nextKey, container, collected, isNumbered, results, status, elements } = this.#order;
    const collectedMs = Date.parse(collected ?? '');
    const all = this.#draft.stored('DiagnosticReport');
    const mayBeSame = (report: Resource): boolean => !(Math.abs(timeOf(report) - collectedMs) > 0);
    if (all.some((one) => hasOrderKey(one, nextKey) && mayBeSame(one)))
      throw new Hl7Conflict('result-ambiguous');
    const revises = isRevised(status) || results.some((result) => isRevised(result.status));
    const reports = this.#ofSameSite(
      all.filter((one) => hasOrderKey(one, key)),
      revises,
    );
    if (reports.length === 0 && container !== undefined && (revises || isWithdrawn(status))) {
      const [found, ...more] = all.filter(
        (one) =>
          storedTest(one) === storedTest(elements) &&
          mayBeSame(one) &&
          sentOrders(one, this.#draft.stored('DocumentReference'))
            .flat()
            .some(({ order }) => order.container === container),
      );
      if (more.length > 0) throw new Hl7Conflict('result-ambiguous');
      return found;
    }
    if (reports.length === 0 && !isNumbered && isWithdrawn(status)) {
      // A cancellation may have only the placer's number, while the results had the filler's too.
      const [placed, ...more] = all.filter(
        (one) =>
          hasNumber(one, objectsOf(elements['identifier'])) &&
          storedTest(one) === storedTest(elements) &&
          mayBeSame(one),
      );
      if (more.length > 0) throw new Hl7Conflict('result-ambiguous');
      return placed;
    }
    const [exact, twin] = reports.filter((report) => timeOf(report) === collectedMs);
    if (twin !== undefined && this.#sitesIn(twin).length > 0) throw new Hl7Conflict('result-ambiguous');
    if (!isNumbered && collected === undefined && (revises || status === 'cancelled') && reports.length > 0)
      throw new Hl7Conflict('result-ambiguous');
    if (exact !== undefined || !isNumbered) return exact;
    const [report, ...others] = reports.filter((one) => {
      if (orders.some((other) => other.key === key && Date.parse(other.collected ?? '') === timeOf(one)))
        return false;
      const shiftMs = Math.abs(timeOf(one) - collectedMs);
      const completes =
        status !== 'cancelled' && stageOf(one['status']) < Math.min(stageOf(status), stageOf('unknown'));
      return (
        Number.isNaN(shiftMs) ||
        (shiftMs <= COLLECTION_SHIFT_MS_MAX && (revises || completes || this.#isOvertakenBy(one)))
      );
    });
    if (others.length > 0) throw new Hl7Conflict('result-ambiguous');
    return report;
  }

  #isOvertakenBy(report: Resource): boolean {
    return isRevised(report['status']) && compareRevisions(this.#revision, revisionOf(report)) === 'older';
  }

  /** Left and right may share an order number, so only a correction changes a report's site. */
  #ofSameSite(reports: Resource[], revises: boolean): Resource[] {
    const same = reports.filter((one) => !this.#isOfOtherSite(one));
    if (same.length > 0) return same;
    if (revises) return reports;
    // This is either a second specimen, or a late message whose site has been corrected.
    if (!this.#isConfirmed('order-unclear') && reports.some((one) => this.#isOvertakenBy(one)))
      throw new Hl7Conflict('order-unclear');
    return [];
  }

  #sitesIn(report: Resource): string[] {
    return sitesOf(storedResults(this.#draft, report).map(({ resource }) => resource));
  }

  /** A site that only gains or loses a detail, such as its side, is the same site. */
  #isOfOtherSite(report: Resource): boolean {
    const stored = this.#sites.length === 0 ? [] : this.#sitesIn(report);
    const refines = (a: string, b: string): boolean => `${a},`.startsWith(`${b},`);
    return stored.length > 0 && !stored.some((a) => this.#sites.some((b) => refines(a, b) || refines(b, a)));
  }

  /**
   * Dates a result by its collection, unless it is a note or continues a series. A stored result keeps its time while the sender's times
   * stay the same, so that new settings make no new version, which would raise its alert again.
   */
  #withTime(id: string, result: Result): Result {
    const { collected, isDatedByCollection, laboratoryTimes } = this.#order;
    const { observed, elements, test } = result;
    if (observed === undefined) return result;
    const stored = this.#draft.get(`Observation/${id}`);
    const dated = (effectiveDateTime: unknown): Result => {
      const extension = [{ url: OBSERVED_URL, valueDateTime: observed }];
      const isMoved = Date.parse(String(effectiveDateTime)) !== Date.parse(observed);
      return { ...result, elements: { ...elements, effectiveDateTime, ...(isMoved && { extension }) } };
    };
    if (
      stored &&
      timeOf(stored) === Date.parse(observed) &&
      this.#stored?.['effectiveDateTime'] === collected
    )
      return dated(stored['effectiveDateTime']);
    // The same result has another id if it first came in a file.
    const isSeries = this.#results.some(
      (one) => one.test === test && one.id !== id && timeOf(one.resource) !== Date.parse(observed),
    );
    const isSign = at(elements, 'category', 'coding', 'code') === 'vital-signs';
    // A text from the day of its order may be a note, which is reported as it is written.
    const isLater = ['TX', 'FT'].includes(result.valueType)
      ? laboratoryTimes.includes(observed) && Date.parse(observed) - Date.parse(collected ?? '') > DAY_MS
      : laboratoryTimes.includes(observed) || isDatedByCollection;
    return isLater && !isSeries && !isSign ? dated(collected) : result;
  }

  /** A repeated result keeps the code and the text that an earlier release read, or its alert would be raised again. */
  #asStored(id: string, result: Result): Result {
    const stored = this.#draft.get(`Observation/${id}`);
    const { code, valueString } = result.elements;
    const unpadded = withoutPadding(valueString);
    const sent = {
      ...result.elements,
      ...(unpadded === stored?.['valueString'] && { valueString: unpadded }),
    };
    if (stored === undefined || !hasSameValue(sent, stored)) return result;
    const isSameTest = isEqual(withoutImpliedLoinc(code), stored['code']);
    return { ...result, elements: isSameTest ? { ...sent, code: stored['code'] } : sent };
  }

  #resultId(result: Result, results: readonly Result[]): string {
    const { test, subId, kind, status, elements } = result;
    const find = (id: string): Resource | undefined => this.#draft.get(`Observation/${id}`);
    if (kind === 'addendum') {
      const idOf = (text: unknown): string => derivedId(this.#id, test, kind, text);
      const earlier = idOf(withoutPadding(elements['valueString']));
      return find(earlier) ? earlier : idOf(elements['valueString']);
    }
    const siblings = results.filter(
      (one) => one.test === test && one.subId === subId && one.kind !== 'addendum',
    );
    const id = resultId(this.#id, test, subId, siblings.indexOf(result));
    const [stored, timeMs] = [find(id), timeOf(elements)];
    const series = this.#storedSiblings(result);
    const isSeries = series.length > 1 && new Set(series.map(timeOf)).size === series.length;
    const isAlone = siblings.filter((one) => timeOf(one.elements) === timeMs).length === 1;
    const same = isSeries && isAlone ? series.find((one) => timeOf(one) === timeMs) : undefined;
    if (same !== undefined) return String(same['id']);
    // A second final value with a different time continues a series, as in a glucose tolerance test. Monitors
    // do not mark values as final, so their other statuses count too.
    const settled =
      at(elements, 'category', 'coding', 'code') === 'vital-signs'
        ? ['preliminary', 'unknown', 'final']
        : ['final'];
    const continues =
      stored !== undefined &&
      [...settled, 'corrected'].includes(String(stored['status'])) &&
      settled.includes(status) &&
      !result.isStatusOnly &&
      !isRevised(this.#order.status) &&
      (stored['status'] === 'corrected' ? timeMs - timeOf(stored) : Math.abs(timeMs - timeOf(stored))) > 0 &&
      (isSeries || (!hasSameValue(elements, stored) && !isReportText(result, this.#order)));
    const timedId = derivedId(id, timeMs);
    return continues || find(timedId) ? timedId : id;
  }

  #storedSiblings({ test, subId }: Result): Resource[] {
    const siblings: Resource[] = [];
    for (;;) {
      const next = this.#draft.get(`Observation/${resultId(this.#id, test, subId, siblings.length)}`);
      if (next === undefined) return siblings;
      siblings.push(next);
    }
  }

  /** Results that share a test, sub-id and time differ only by position, so an update must repeat all of them. */
  #requireAllSiblings(ids: ReadonlyMap<Result, string>, kept: readonly StoredResult[]): void {
    for (const [result, id] of kept.length === 0 ? [] : ids) {
      const siblings = this.#storedSiblings(result);
      const own = siblings.find((one) => one['id'] === id);
      const isLeftOut = (one: Resource): boolean => kept.some((other) => other.id === one['id']);
      const isTimed = (one: Resource): boolean =>
        own !== undefined && timeOf(own) === timeOf(result.elements) && timeOf(one) !== timeOf(own);
      const before = this.#results.find((one) => one.id === id)?.revision;
      const isOlder = compareRevisions({ ...this.#revision, status: result.status }, before) === 'older';
      if (own !== undefined && !isOlder && siblings.some((one) => isLeftOut(one) && !isTimed(one)))
        throw new Hl7Conflict('result-ambiguous');
    }
  }

  #withIsolate(id: string, result: Result, isolates: IsolateFinder): Result {
    const link = isolates.linkOf(result);
    if (link === 'unnamed') return result;
    const known = this.#draft.get(`Observation/${id}`)?.['derivedFrom'];
    if (
      link === 'unclear' &&
      known === undefined &&
      !isWithdrawn(result.status) &&
      !this.#isConfirmed('isolate-unclear')
    )
      throw new Hl7Conflict('isolate-unclear');
    // A message with one of two strains cannot tell its number.
    const display = textOf(at(known, 'display'))?.replace(/ #\d+$/, '');
    const isKnown = isEqual(link, { reference: at(known, 'reference'), display });
    const derivedFrom = typeof link === 'object' && !isKnown ? [compact(link)] : known;
    return { ...result, elements: { ...result.elements, ...(derivedFrom !== undefined && { derivedFrom }) } };
  }

  /**
   * Marks a result that a later version of its report omits as void. FHIR has no status for this, so an
   * extension gives the reason.
   */
  #replace(result: StoredResult): void {
    const { id, resource } = result;
    const { meta, subject, effectiveDateTime, category, code } = resource;
    this.#entries.set(keyOf(resource), resultEntry(id, this.#revision, result));
    this.#attachments = this.#attachments.filter((one) => !textOf(one['id'])?.startsWith(id));
    this.#draft.put({
      resourceType: 'Observation',
      id,
      meta,
      extension: [{ url: HL7_REPLACED_URL, valueBoolean: true }],
      status: 'entered-in-error',
      subject,
      effectiveDateTime,
      issued: this.#revision.issued,
      category,
      code,
    });
  }

  #mergeResult(id: string, result: Update): void {
    const reference = `Observation/${id}`;
    const stored = this.#draft.get(reference);
    const revision = { ...this.#revision, status: result.status };
    const ofReport = revisionOf(this.#stored);
    // Cancelling the whole order also cancels older results that arrive after the cancellation.
    const before =
      revisionOf(this.#entries.get(reference)) ?? (isWithdrawn(ofReport?.status) ? ofReport : undefined);
    const verdict = compareRevisions(revision, before);
    if (verdict === 'older') return;
    const isolate = this.#draft.get(String(at(stored, 'derivedFrom', 'reference')));
    const isOfSameIsolate = at(result.elements, 'derivedFrom', 'reference') === (isolate && keyOf(isolate));
    // A susceptibility that was withdrawn with its isolate is restored only if the isolate is.
    if (isOfSameIsolate && isWithdrawn(isolate?.['status']) && isWithdrawn(stored?.['status'])) return;
    if (result.isStatusOnly && hasSameValue(stored ?? {}, {})) throw new Hl7Conflict('result-missing');
    const next = this.#observation(id, result, stored);
    const isRepeat = stored !== undefined && hasSameValue(next, stored);
    if (verdict === 'unclear' && isRepeat && isWithdrawn(result.status) === isWithdrawn(stored['status']))
      return;
    if (verdict === 'unclear' && !this.#isConfirmed('order-unclear')) throw new Hl7Conflict('order-unclear');
    this.#entries.set(reference, resultEntry(id, revision, result));
    if (!result.isStatusOnly)
      this.#attachments = [
        ...this.#attachments.filter((one) => !textOf(one['id'])?.startsWith(id)),
        ...(isWithdrawn(result.status) ? [] : result.attachments).map((one, i) => ({
          id: `${id}.${i}`,
          ...one,
        })),
      ];
    // A repeat must not bring back a result that a clinician has marked as entered in error.
    if (isRepeat && stored['status'] === 'entered-in-error') return;
    // Release 0.3.0 parsed some values differently. Such a difference is not a correction by the sender.
    const isReread =
      revision.issued !== undefined &&
      before?.issued === revision.issued &&
      this.#results.some((one) => one.id === id && one.isLegacy);
    const wasChanged =
      stored?.['status'] === 'corrected' || (stored?.['status'] === 'final' && !isRepeat && !isReread);
    const isAdded = result.kind === 'addendum' && ['final', 'corrected'].includes(result.status);
    const observation = {
      ...next,
      status: isAdded ? 'amended' : result.status === 'final' && wasChanged ? 'corrected' : result.status,
    };
    if (isEqual(observation, stored) || (stored && this.#isResent(result, observation, stored))) return;
    this.#draft.put({ ...observation, issued: revision.issued });
  }

  /**
   * Whether a number or flagged result differs only by details that were sent before, and that an earlier release left in
   * the original. A new version would raise its alert again.
   */
  #isResent({ elements }: Update, next: Resource, stored: Resource): boolean {
    const mayAlert = (stored['valueQuantity'] ?? stored['interpretation']) !== undefined;
    if (!mayAlert || !this.#stored || !isEqual({ ...next, ...detailsOf(stored) }, stored)) return false;
    this.#sent ??= sentOrders(this.#stored, this.#draft.stored('DocumentReference')).map((orders) =>
      orders.flatMap(({ order }) => order.results.map((one) => one.elements)),
    );
    const last = this.#sent
      .map((results) => results.filter((one) => storedTest(one) === storedTest(stored)))
      .find(({ length }) => length > 0);
    return last?.every((one) => isEqual(detailsOf(one), detailsOf(elements))) ?? false;
  }

  #observation(
    id: string,
    { elements, status, isStatusOnly }: Update,
    stored: Resource | undefined,
  ): Resource {
    const { category, code, note, effectiveDateTime = this.#order.collected } = elements;
    const text = withEarlierNotes(at(note, 'text'), at(stored, 'note', 'text'));
    const bodySite = elements['bodySite'] ?? stored?.['bodySite'];
    const sent = { ...elements, bodySite, ...(text !== at(note, 'text') && { note: [{ text }] }) };
    const kept = {
      ...stored,
      interpretation: elements['interpretation'] ?? stored?.['interpretation'],
      ...(isStatusOnly && note !== undefined && { note: withNotes(stored?.['note'], note) }),
    };
    return {
      resourceType: 'Observation',
      id,
      meta: stored?.['meta'],
      subject: { reference: this.#draft.subject },
      effectiveDateTime: effectiveDateTime ?? stored?.['effectiveDateTime'],
      issued: stored?.['issued'],
      // Drop a withdrawn value, because it may belong to another patient.
      ...(status === 'entered-in-error' ? { code, note } : isStatusOnly ? kept : sent),
      // Keep the stored category, so that all versions stay in the same sharing category.
      category: stored?.['category'] ?? category,
    };
  }

  /** @param sequence the ids of the results in the order of the message, if it repeats all of them */
  #report(sequence: readonly string[]): Resource {
    const { key, elements, collected, issued, status, results } = this.#order;
    const stored = this.#stored;
    const verdict = compareRevisions(this.#revision, revisionOf(stored));
    const statuses = [...this.#entries.keys()].map((reference) => this.#draft.get(reference)?.['status']);
    const isRestored = isWithdrawn(stored?.['status']) && !statuses.every(isWithdrawn);
    const isVoid = statuses.length > 0 && statuses.every((one) => one === 'entered-in-error');
    const newest = verdict === 'newer' ? this.#revision : revisionOf(stored);
    const rank = (entry: JsonObject): number => {
      const result = this.#draft.get(String(entry['reference']));
      const own = revisionOf(entry);
      const isUnrepeated =
        own && newest && compareRevisions({ ...own, status: newest.status }, newest) === 'older';
      if (result && isUnrepeated && isOutdated(result)) return sequence.length + 2;
      const position = verdict === 'newer' ? sequence.indexOf(String(result?.['id'])) : -1;
      return position >= 0 ? position : sequence.length + Number(result?.['status'] === 'amended');
    };
    const report: Resource = {
      resourceType: 'DiagnosticReport',
      id: this.#id,
      ...stored,
      ...((verdict === 'newer' ||
        (verdict === 'unclear' && (this.#isConfirmed('order-unclear') || isRestored))) && {
        extension: revisionExtension(this.#revision),
        ...elements,
        conclusion: withEarlierNotes(
          elements['conclusion'],
          stored?.['conclusion'],
          this.#isIncidental ||
            ((results.length > 0 || (elements['conclusion'] === undefined && !isWithdrawn(status))) &&
              results.every(({ kind, isStatusOnly }) => kind === 'addendum' || isStatusOnly)),
        ),
        category: stored?.['category'] ?? elements['category'],
        identifier:
          stored === undefined || hasOrderKey(stored, key)
            ? [...objectsOf(elements['identifier']), { system: ORDER_SYSTEM, value: key }]
            : stored['identifier'],
        status,
        subject: { reference: this.#draft.subject },
        effectiveDateTime: collected ?? stored?.['effectiveDateTime'],
        issued,
      }),
      result: [...this.#entries.values()].toSorted((a, b) => rank(a) - rank(b)),
      presentedForm: this.#attachments,
    };
    if (isVoid) return { ...report, status: 'entered-in-error' };
    if (stored?.['status'] === 'cancelled' && statuses.length > 0 && statuses.every(isWithdrawn))
      return { ...report, status: 'cancelled' };
    return report['status'] === 'final' && statuses.includes('corrected')
      ? { ...report, status: 'corrected' }
      : report;
  }
}
