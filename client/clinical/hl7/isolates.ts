/**
 * Links each susceptibility to its isolate, as `derivedFrom` with the organism's name, so that it is never shown alone.
 * Senders express the link by OBR-26, by a shared OBX-4, or only by the order of the segments.
 */
import {
  findingOf,
  isOrganism,
  isSusceptibility,
  mayBeOrganism,
  testNameOf,
} from '../laboratory/microbiology.ts';
import { at, objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { keyOf, type ChartDraft } from './chart-draft.ts';
import { orderKey, type Order, type Result } from './orders.ts';
import { isWithdrawn } from './revision.ts';
import {
  COLLECTION_SHIFT_MS_MAX,
  hasNumber,
  hasOrderKey,
  storedResults,
  storedTest,
  timeOf,
  type StoredResult,
} from './stored-report.ts';

/** Other findings that describe one isolate. */
const DETAIL = /count|colon[yi]|growth|quantit|zahl|ESBL|lactamase|carbapenemase|comment/i;

/**
 * The units of a minimum inhibitory concentration or a zone diameter, which may be sent without an
 * interpretation.
 */
const MIC_UNIT = /^(?:mg\/L|(?:[uµμ]|mc)g\/mL|mm)$/i;

/** A reference to the isolate, `unclear`, or undefined if the result has none. */
export type IsolateLink = JsonObject | 'unclear' | undefined;

const nameOf = (isolate: JsonObject): string => findingOf(isolate).replaceAll(/\s+/g, ' ').trim();
/** Returns the group number of a sub-id. Both `2.1` and `^2^1` (the form since v2.8.2) belong to group 2. */
const groupOf = (subId: string): string => /[^.^]+/.exec(subId)?.[0] ?? '';

/**
 * Returns an isolate's name, with its position appended if the culture has several isolates of the same
 * species.
 */
function isolateName(isolate: JsonObject, all: readonly JsonObject[]): string {
  const twins = all.filter((one) => nameOf(one) === nameOf(isolate) && isOrganism(one));
  return twins.length > 1 ? `${nameOf(isolate)} #${twins.indexOf(isolate) + 1}` : nameOf(isolate);
}

export class IsolateFinder {
  readonly #draft: ChartDraft;
  readonly #order: Order;
  readonly #ids: ReadonlyMap<Result, string>;
  readonly #earlierReports: readonly string[];
  readonly #organisms: readonly Result[];
  readonly #tested: readonly Result[];
  /** The organisms and susceptibilities in the order of the message. */
  readonly #sequence: readonly Result[];
  /** The results that follow a possible organism which we did not recognise, so that their position says nothing. */
  readonly #unplaced = new Set<Result>();
  /** Whether OBX-4 only numbers the segments, and so does not identify isolates. */
  readonly #isCounted: boolean;
  #candidates: StoredResult[] | undefined;

  /** @param earlierReports the keys of the reports already applied from the same message */
  constructor(
    draft: ChartDraft,
    order: Order,
    ids: ReadonlyMap<Result, string>,
    earlierReports: readonly string[],
  ) {
    this.#draft = draft;
    this.#order = order;
    this.#ids = ids;
    this.#earlierReports = earlierReports;
    const results = order.category === 'laboratory' ? [...ids.keys()] : [];
    this.#organisms = results.filter(({ elements }) => isOrganism(elements));
    this.#tested = results.filter(({ elements }) => isSusceptibility(elements));
    this.#sequence = results.filter((one) => this.#organisms.includes(one) || this.#tested.includes(one));
    let [isolate, isUnsure] = ['', false];
    for (const one of this.#organisms.length > 0 ? results : []) {
      const name = nameOf(one.elements);
      if (this.#organisms.includes(one)) [isolate, isUnsure] = [name, false];
      else if (mayBeOrganism(one.elements) && !(isolate && name.includes(isolate))) isUnsure = true;
      if (isUnsure) this.#unplaced.add(one);
    }
    const labels = new Set(results.map(({ subId }) => groupOf(subId)));
    this.#isCounted =
      labels.size === results.length && new Set(this.#tested.map(({ test }) => test)).size > 2;
  }

  linkOf(result: Result): IsolateLink {
    if (this.#organisms.includes(result)) return undefined;
    const isTested = this.#tested.includes(result);
    const { parent, elements } = this.#order;
    const isPanel =
      this.#tested.length > 0 || /suscept|sensitiv|antibiogra|\bMIC\b/i.test(testNameOf(elements));
    if (this.#organisms.length > 0) {
      const isolate = isTested ? this.#inOrder(result) : this.#describedBy(result);
      if (typeof isolate === 'object') return this.#ownLink(isolate);
      if (isolate === 'unclear' || !isTested) return isolate;
    }
    return isTested || (isPanel && parent !== undefined) ? this.#inRecord(result, isTested) : undefined;
  }

  #ownLink(isolate: Result): JsonObject {
    const all = this.#organisms.map(({ elements }) => elements);
    return {
      reference: `Observation/${this.#ids.get(isolate)}`,
      display: isolateName(isolate.elements, all),
    };
  }

  #labelled({ subId }: Result): Result[] {
    if (subId === '' || this.#isCounted) return [];
    const exact = this.#organisms.filter((one) => one.subId === subId);
    return exact.length > 0 ? exact : this.#organisms.filter((one) => groupOf(one.subId) === groupOf(subId));
  }

  #describedBy(result: Result): Result | undefined {
    const [isolate, ...others] = this.#labelled(result);
    const isMeasured = MIC_UNIT.test(textOf(at(result.elements, 'valueQuantity', 'unit')) ?? '');
    const isDetail = isMeasured || (this.#organisms.length > 1 && DETAIL.test(testNameOf(result.elements)));
    return isDetail && others.length === 0 ? isolate : undefined;
  }

  /**
   * Finds a result's isolate within its own order. Returns undefined if the result's label refers to an
   * isolate that this message does not repeat.
   */
  #inOrder(result: Result): Result | 'unclear' | undefined {
    const organisms = this.#organisms;
    const sequence = this.#sequence;
    const before = sequence.slice(0, sequence.indexOf(result)).findLast((one) => organisms.includes(one));
    // Each organism is followed by its own susceptibilities, unless the organisms are listed together.
    const isListed = sequence.some(
      (one, i) => organisms.includes(one) && organisms.includes(sequence[i + 1] as Result),
    );
    const byPosition =
      isListed || this.#unplaced.has(result) ? undefined : organisms.length === 1 ? organisms[0] : before;
    const labelled = this.#labelled(result);
    if (labelled.length === 1) return (byPosition ?? labelled[0]) === labelled[0] ? labelled[0] : 'unclear';
    const isOfAnother =
      labelled.length === 0 &&
      !this.#isCounted &&
      result.subId !== '' &&
      organisms.every(({ subId }) => subId !== '');
    if (isOfAnother) return undefined;
    // The same drug twice under one organism implies a second organism that we failed to recognise.
    return byPosition !== undefined && !this.#isRepeated(result, byPosition, sequence)
      ? byPosition
      : 'unclear';
  }

  #isRepeated(result: Result, isolate: Result, sequence: readonly Result[]): boolean {
    const rest = sequence.slice(sequence.indexOf(isolate) + 1);
    const end = rest.findIndex((one) => this.#organisms.includes(one));
    return (end < 0 ? rest : rest.slice(0, end)).some(
      (one) => one !== result && one.test === result.test && one.valueType === result.valueType,
    );
  }

  #inRecord(result: Result, isTested: boolean): IsolateLink {
    const { parent } = this.#order;
    const all = (this.#candidates ??= this.#cultureResults());
    const organisms = all.filter(({ resource }) => isOrganism(resource));
    const subId = parent?.subId || (this.#isCounted || parent?.name ? '' : result.subId);
    const sameName = organisms.filter(
      ({ resource }) => nameOf(resource).toLowerCase() === parent?.name.toLowerCase(),
    );
    const labelled = (some: readonly StoredResult[], label: string): StoredResult[] =>
      label === '' ? [] : some.filter((one) => one.hasSubId(label));
    const named = all.filter(
      ({ test, resource }) => test === parent?.test && resource['valueQuantity'] === undefined,
    );
    const found = [
      labelled(
        organisms.filter((one) => named.includes(one)),
        subId,
      ),
      labelled(organisms, subId),
      labelled(named, subId),
      labelled(organisms, groupOf(subId)),
      sameName,
      parent?.name ? [] : named.filter((one) => named.length === 1 && one.hasSubId('')),
      parent?.name
        ? []
        : organisms.filter((one) => subId === '' || (organisms.length === 1 && one.hasSubId(''))),
    ].find(({ length }) => length > 0);
    const [isolate, ...others] = found ?? [];
    if (isolate !== undefined && others.length === 0) {
      if (sameName.length > 0 && !sameName.includes(isolate)) return 'unclear';
      const display = isolateName(
        isolate.resource,
        all.map(({ resource }) => resource),
      );
      return { reference: keyOf(isolate.resource), display };
    }
    if (parent?.name) return { display: parent.name };
    const isExpected = parent !== undefined || organisms.length + this.#organisms.length > 0;
    return isTested && isExpected ? 'unclear' : undefined;
  }

  /**
   * The results of the parent culture order. If several orders have its number, the closest in time are used.
   */
  #cultureResults(): StoredResult[] {
    const { parentNumbers, parentFiller, collected, parent, elements } = this.#order;
    const distance = (report: Resource): number =>
      Math.abs(timeOf(report) - Date.parse(collected ?? '')) || 0;
    const cultures = (reports: readonly Resource[]): { report: Resource; results: StoredResult[] }[] =>
      reports
        .map((report) => ({ report, results: storedResults(this.#draft, report) }))
        .filter(({ results }) =>
          results.some(({ test, resource }) => isOrganism(resource) || test === parent?.test),
        );
    const numbered = cultures(
      this.#draft
        .all('DiagnosticReport')
        .filter((one) => hasNumber(one, parentNumbers) && distance(one) <= COLLECTION_SHIFT_MS_MAX),
    );
    const beside = this.#earlierReports.flatMap((key) => this.#draft.get(key) ?? []);
    // If no order number matches, a panel is linked to a culture in the same message only by OBR-26 or by an
    // identical collection time.
    const found =
      numbered.length > 0
        ? numbered
        : cultures(beside.filter((one) => parent !== undefined || distance(one) === 0));
    const named = found.filter(({ report }) => hasNumber(report, parentFiller));
    // Senders misspell OBR-29, so a culture with another number still counts if it has the panel's time, and its
    // message or filler number.
    const fillerOf = ({ identifier }: JsonObject): unknown =>
      objectsOf(identifier).find(({ system }) => system === parentFiller[0]?.['system'])?.['value'];
    const mayBeMeant = (report: Resource): boolean =>
      distance(report) === 0 &&
      (beside.includes(report) || [undefined, fillerOf(elements)].includes(fillerOf(report)));
    const possible =
      named.length > 0
        ? named
        : found.filter(({ report }) => parentFiller.length === 0 || mayBeMeant(report));
    const closest = Math.min(...possible.map(({ report }) => distance(report)));
    return possible.filter(({ report }) => distance(report) === closest).flatMap(({ results }) => results);
  }
}

/**
 * Updates susceptibilities with their isolate's current name, and withdraws them if the isolate is withdrawn.
 */
export function followIsolates(draft: ChartDraft, orders: readonly Order[]): void {
  const mayConcernIsolate = (one: Resource): boolean =>
    one.resourceType === 'Observation' &&
    (one['valueQuantity'] === undefined || one['derivedFrom'] !== undefined);
  if (![...draft.changes.values()].some(mayConcernIsolate)) return;
  const withdrawn = new Map<string, unknown>(legacyPanels(draft, orders));
  for (const result of draft.all('Observation')) {
    const reference = textOf(at(result, 'derivedFrom', 'reference')) ?? '';
    const isolate = draft.get(reference);
    if (isolate === undefined || isWithdrawn(result['status'])) continue;
    if (!draft.changes.has(reference) && !draft.changes.has(keyOf(result))) continue;
    const display = textOf(at(result, 'derivedFrom', 'display'))?.replace(/ #\d+$/, '');
    if (isWithdrawn(isolate['status'])) withdrawn.set(keyOf(result), isolate['status']);
    else if (isOrganism(isolate) && display !== nameOf(isolate))
      draft.put({ ...result, derivedFrom: [{ reference, display: nameOf(isolate) }] });
  }
  if (withdrawn.size === 0) return;
  for (const report of draft.all('DiagnosticReport')) {
    const results = storedResults(draft, report).map(({ resource }) => resource);
    const affected = results.filter((one) => withdrawn.has(keyOf(one)) && !isWithdrawn(one['status']));
    for (const result of affected) {
      const { resourceType, id, meta, subject, effectiveDateTime, issued, category, code, derivedFrom } =
        result;
      const status = withdrawn.get(keyOf(result));
      const bare = {
        resourceType,
        id,
        meta,
        subject,
        effectiveDateTime,
        issued,
        category,
        code,
        derivedFrom,
      };
      draft.put({ ...(status === 'cancelled' ? result : bare), status });
    }
    const statuses = results.map((one) => draft.get(keyOf(one))?.['status']);
    if (affected.length > 0 && statuses.every(isWithdrawn))
      draft.put({ ...report, status: statuses.includes('cancelled') ? 'cancelled' : 'entered-in-error' });
  }
}

/**
 * Finds panels stored by release 0.3.0. That release stored no isolate link, but a panel's key identifies the
 * isolate that it belongs to.
 */
function legacyPanels(draft: ChartDraft, orders: readonly Order[]): [key: string, status: unknown][] {
  return orders.flatMap((order) => {
    if (!isWithdrawn(order.status) && !order.results.some(({ status }) => isWithdrawn(status))) return [];
    const reports = draft.all('DiagnosticReport').filter((one) => hasNumber(one, order.parentNumbers));
    const labels = ['1', '2', '3', '4', '5', '6', '7', '8', '9', ...order.results.map(({ subId }) => subId)];
    return reports
      .filter((culture) => hasOrderKey(culture, order.key))
      .flatMap((culture) => storedResults(draft, culture).map((isolate) => ({ culture, isolate })))
      .filter(
        ({ isolate: { resource } }) => isWithdrawn(resource['status']) && draft.changes.has(keyOf(resource)),
      )
      .flatMap(({ culture, isolate }) => {
        const label = labels.find((one) => one !== '' && isolate.hasSubId(one));
        const isPanel = (one: Resource): boolean =>
          label !== undefined &&
          hasOrderKey(one, orderKey(order.source, storedTest(one), label)) &&
          !(Math.abs(timeOf(one) - timeOf(culture)) > COLLECTION_SHIFT_MS_MAX);
        return reports
          .filter((one) => one !== culture && isPanel(one))
          .flatMap((panel) => storedResults(draft, panel))
          .filter(({ isLegacy, resource }) => isLegacy && isSusceptibility(resource))
          .map(({ resource }): [string, unknown] => [keyOf(resource), isolate.resource['status']]);
      });
  });
}
