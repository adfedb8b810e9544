/**
 * Merges an order into a record, as a DiagnosticReport and its Observations. The report holds the revision of each result,
 * so a result that is only repeated gets no new version and raises no second alert.
 */
import { objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { Hl7Conflict, isEqual, keyOf, type ChartDraft } from './chart-draft.ts';
import { derivedId } from './datatypes.ts';
import type { PatientMessage } from './message.ts';
import { HL7_SYSTEM } from './names.ts';
import type { Order, Result } from './orders.ts';
import {
  compareRevisions,
  isWithdrawn,
  revisionExtension,
  revisionOf,
  stageOf,
  type Revision,
} from './revision.ts';

const ORDER_SYSTEM = `${HL7_SYSTEM}:order`;
/** How far a correction may move the collection time. Beyond this, the laboratory has reused the order number. */
const COLLECTION_SHIFT_MS_MAX = 31 * 24 * 3_600_000;

const timeOf = (resource: JsonObject): number => Date.parse(textOf(resource['effectiveDateTime']) ?? '');
const hasSameValue = (a: JsonObject, b: JsonObject): boolean =>
  ['valueQuantity', 'valueString', 'valueCodeableConcept'].every((name) => isEqual(a[name], b[name]));
const isRevised = (status: unknown): boolean => status === 'corrected' || status === 'entered-in-error';

export class OrderMerge {
  readonly #draft: ChartDraft;
  readonly #order: Order;
  readonly #revision: Revision;
  readonly #isConfirmed: boolean;
  readonly #id: string;
  readonly #stored: Resource | undefined;
  /** The entries of `DiagnosticReport.result`, by reference. */
  readonly #entries: Map<string, JsonObject>;
  #attachments: JsonObject[];

  /** @param isConfirmed a person has decided that this message is the later one where the times leave it unclear */
  constructor(draft: ChartDraft, order: Order, { sent, digest }: PatientMessage, isConfirmed: boolean) {
    this.#draft = draft;
    this.#order = order;
    this.#isConfirmed = isConfirmed;
    this.#revision = { status: order.status, sent, issued: order.issued };
    const occasion = order.collected === undefined ? order.isNumbered || digest : Date.parse(order.collected);
    this.#id = textOf(this.#findReport()?.['id']) ?? derivedId(draft.subject, order.key, occasion);
    this.#stored = draft.get(`DiagnosticReport/${this.#id}`);
    this.#entries = new Map(
      objectsOf(this.#stored?.['result']).map((entry) => [String(entry['reference']), entry]),
    );
    this.#attachments = objectsOf(this.#stored?.['presentedForm']);
  }

  /**
   * @returns the key of the report
   * @throws Hl7Conflict
   */
  apply(): string {
    const { results, status } = this.#order;
    const unlisted = new Set(this.#entries.keys());
    for (const result of results) {
      const id = this.#resultId(result);
      unlisted.delete(`Observation/${id}`);
      this.#mergeResult(id, result);
    }
    if (status === 'entered-in-error' || (status === 'cancelled' && results.length === 0))
      for (const stored of [...unlisted].flatMap((key) => this.#draft.get(key) ?? []))
        this.#mergeResult(String(stored['id']), {
          status,
          elements: stored,
          attachments: [],
          isStatusOnly: false,
        });
    const report = this.#report();
    this.#draft.put(report);
    return keyOf(report);
  }

  /** The report on the same specimen. Only a correction or a final report may give it another collection time. */
  #findReport(): Resource | undefined {
    const { key, collected, isNumbered, results, status } = this.#order;
    const collectedMs = Date.parse(collected ?? '');
    const reports = this.#draft
      .stored('DiagnosticReport')
      .filter(({ identifier }) => objectsOf(identifier).some(({ value }) => value === key));
    const exact = reports.find((report) => timeOf(report) === collectedMs);
    const revises = isRevised(status) || results.some((result) => isRevised(result.status));
    if (!isNumbered && collected === undefined && revises && reports.length > 0)
      throw new Hl7Conflict('result-ambiguous');
    if (exact !== undefined || !isNumbered) return exact;
    const [report, ...others] = reports.filter((one) => {
      const shiftMs = Math.abs(timeOf(one) - collectedMs);
      const completes =
        status !== 'cancelled' && stageOf(one['status']) < Math.min(stageOf(status), stageOf('unknown'));
      const isOvertaken =
        isRevised(one['status']) && compareRevisions(this.#revision, revisionOf(one)) === 'older';
      return (
        Number.isNaN(shiftMs) || (shiftMs <= COLLECTION_SHIFT_MS_MAX && (revises || completes || isOvertaken))
      );
    });
    if (others.length > 0) throw new Hl7Conflict('result-ambiguous');
    return report;
  }

  #resultId(result: Result): string {
    const find = (id: string): Resource | undefined => this.#draft.get(`Observation/${id}`);
    const siblings = this.#order.results.filter(({ key }) => key === result.key);
    // Results that share a test and sub-id differ only by position, so an update must repeat all of them.
    if (find(derivedId(this.#id, result.key, siblings.length))) throw new Hl7Conflict('result-ambiguous');
    const id = derivedId(this.#id, result.key, siblings.indexOf(result));
    const [stored, timeMs] = [find(id), timeOf(result.elements)];
    // Another final value at another time continues a series, as in a glucose tolerance test.
    const continues =
      stored !== undefined &&
      ['final', 'corrected'].includes(String(stored['status'])) &&
      result.status === 'final' &&
      !result.isStatusOnly &&
      !isRevised(this.#order.status) &&
      (stored['status'] === 'final' ? Math.abs(timeMs - timeOf(stored)) : timeMs - timeOf(stored)) > 0 &&
      !hasSameValue(result.elements, stored);
    const timedId = derivedId(id, timeMs);
    return continues || find(timedId) ? timedId : id;
  }

  #mergeResult(id: string, result: Omit<Result, 'key'>): void {
    const reference = `Observation/${id}`;
    const stored = this.#draft.get(reference);
    const revision = { ...this.#revision, status: result.status };
    const ofReport = revisionOf(this.#stored);
    // A cancellation of the whole order also covers the results that it overtook.
    const before =
      revisionOf(this.#entries.get(reference)) ?? (isWithdrawn(ofReport?.status) ? ofReport : undefined);
    const verdict = compareRevisions(revision, before);
    if (verdict === 'older') return;
    if (result.isStatusOnly && hasSameValue(stored ?? {}, {})) throw new Hl7Conflict('result-missing');
    const next = this.#observation(id, result, stored);
    const isRepeat = stored !== undefined && hasSameValue(next, stored);
    if (verdict === 'unclear' && isRepeat && isWithdrawn(result.status) === isWithdrawn(stored['status']))
      return;
    if (verdict === 'unclear' && !this.#isConfirmed) throw new Hl7Conflict('order-unclear');
    this.#entries.set(reference, { reference, extension: revisionExtension(revision) });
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
    const wasChanged = stored?.['status'] === 'corrected' || (stored?.['status'] === 'final' && !isRepeat);
    const observation = {
      ...next,
      status: result.status === 'final' && wasChanged ? 'corrected' : result.status,
    };
    if (!isEqual(observation, stored)) this.#draft.put({ ...observation, issued: revision.issued });
  }

  #observation(
    id: string,
    { elements, status, isStatusOnly }: Omit<Result, 'key'>,
    stored: Resource | undefined,
  ): Resource {
    const { category, code, note, effectiveDateTime = this.#order.collected } = elements;
    return {
      resourceType: 'Observation',
      id,
      meta: stored?.['meta'],
      subject: { reference: this.#draft.subject },
      effectiveDateTime: effectiveDateTime ?? stored?.['effectiveDateTime'],
      issued: stored?.['issued'],
      // A withdrawn value may be another patient's.
      ...(status === 'entered-in-error' ? { category, code, note } : isStatusOnly ? stored : elements),
    };
  }

  #report(): Resource {
    const { key, elements, collected, issued, status } = this.#order;
    const stored = this.#stored;
    const verdict = compareRevisions(this.#revision, revisionOf(stored));
    const statuses = [...this.#entries.keys()].map((reference) => this.#draft.get(reference)?.['status']);
    const isRestored = isWithdrawn(stored?.['status']) && !statuses.every(isWithdrawn);
    const isVoid = statuses.length > 0 && statuses.every((one) => one === 'entered-in-error');
    const report: Resource = {
      resourceType: 'DiagnosticReport',
      id: this.#id,
      ...stored,
      ...((verdict === 'newer' || (verdict === 'unclear' && (this.#isConfirmed || isRestored))) && {
        extension: revisionExtension(this.#revision),
        conclusion: undefined,
        ...elements,
        identifier: [...objectsOf(elements['identifier']), { system: ORDER_SYSTEM, value: key }],
        status,
        subject: { reference: this.#draft.subject },
        effectiveDateTime: collected ?? stored?.['effectiveDateTime'],
        issued,
      }),
      result: [...this.#entries.values()],
      presentedForm: this.#attachments,
    };
    if (isVoid) return { ...report, status: 'entered-in-error' };
    return report['status'] === 'final' && statuses.includes('corrected')
      ? { ...report, status: 'corrected' }
      : report;
  }
}
