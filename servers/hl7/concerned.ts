/**
 * Opens the part of a chart that some messages concern. A new order needs only the patient's details. The part
 * grows until the index confirms that it holds whatever the conversion has asked for.
 */
import {
  isHl7Original,
  isListEntry,
  objectsOf,
  referencesIn,
  textOf,
  withoutDescription,
  type JsonObject,
  type Resource,
} from '#client/clinical';
import { ChartDraft, type PatientMessage } from '#client/clinical/hl7';
import {
  editIn,
  isMaintainedHere,
  RecordSet,
  TERMS,
  type ChartContents,
  type ChartPart,
  type ChartView,
} from '#servers/fhir';
import { readMergedRecords } from '#client/sdk';
import { Hold } from './hold.ts';

/**
 * Types that are searched only for a message's own orders. Their results, and whatever refers to those, are no
 * older than the first report with one of the orders' numbers.
 */
const ORDER_TYPES: ReadonlySet<string> = new Set(['DiagnosticReport', 'Observation']);

export interface OpenedChart {
  readonly stored: ReadonlyMap<string, Resource>;
  /** Undefined if the whole chart was opened. */
  readonly part: ChartPart | undefined;
}

export type DraftOn = (resources: ReadonlyMap<string, Resource>) => ChartDraft;

/**
 * @param plan computes the changes through drafts, and is repeated whenever the part grows
 * @throws Hold if the chart is incomplete, and whatever `plan` throws on a sufficient part
 */
export async function planOnChart<T>(
  { repository, caller }: RecordSet,
  patient: string,
  messages: readonly PatientMessage[],
  plan: (stored: OpenedChart['stored'], draftOn: DraftOn) => T,
): Promise<OpenedChart & { readonly planned: T }> {
  const { account } = repository;
  const [contents, merged] = await Promise.all([
    account.directory?.contents(patient),
    readMergedRecords(account.clientFor(patient), patient, caller.signal ? { signal: caller.signal } : {}),
  ]);
  const duplicates = merged.map((id) => `Patient/${id}`);
  const numbers = new Set(messages.flatMap(orderNumbers));
  const isKnown = [...numbers].some((one) =>
    contents?.has(TERMS.identifier('DiagnosticReport', undefined, one)),
  );
  let part: ChartPart | undefined = contents && {
    patient,
    afterHeight: contents.height,
    types: isKnown ? ['DiagnosticReport'] : [],
  };
  // The index does not know containers.
  if (messages.some(revisesByContainer)) part = undefined;
  for (;;) {
    const records = new RecordSet(repository, { ...caller, part });
    const chart = await records.chart(patient);
    // Without the earlier versions, a late result could replace its own correction.
    if (!chart?.isComplete && !chart?.lacksOnlyReadings) throw new Hold('record-incomplete');
    const stored = new Map(
      [...chart.byKey].map(([key, { resource }]) => [key, withoutDescription(resource)]),
    );
    const drafts: WatchedDraft[] = [];
    const draftOn: DraftOn = (resources) => {
      const draft = new WatchedDraft(`Patient/${patient}`, resources, duplicates);
      draft.editOf = (key) => editOf(records, chart, key);
      drafts.push(draft);
      return draft;
    };
    const planned = Promise.resolve().then(() => plan(stored, draftOn));
    await planned.catch(() => undefined);
    const needed: ChartPart | undefined =
      part && contents && widen(part, chart, contents, { numbers, drafts });
    if (needed === part) return { stored, part, planned: await planned };
    part = needed;
  }
}

/**
 * A doctor may correct a result under the server's own account, and only her edits of list entries are marked. The feed's
 * versions are told apart by the original that is written with them, or by their new time of issue.
 */
function editOf(records: RecordSet, { byKey }: ChartView, key: string): ReturnType<ChartDraft['editOf']> {
  const view = byKey.get(key);
  if (view === undefined || isListEntry(view.resource)) return view && editIn(records, view);
  const { versions } = view.kept;
  const isFromFeed = (i: number): boolean =>
    i === 0 ||
    versions[i]?.resource['issued'] !== versions[i - 1]?.resource['issued'] ||
    [...byKey.values()].some(
      ({ resource, kept }) =>
        kept.versions[0]?.hit?.height === versions[i]?.hit?.height && isHl7Original(resource),
    );
  return editIn(records, view, isFromFeed);
}

/** A draft that notes what the conversion looks for. */
class WatchedDraft extends ChartDraft {
  readonly askedKeys = new Set<string>();
  readonly askedTypes = new Set<string>();

  override get(key: string): Resource | undefined {
    this.askedKeys.add(key);
    return super.get(key);
  }

  override stored(type: string): Resource[] {
    this.askedTypes.add(type);
    return super.stored(type);
  }
}

/** Returns `part` itself if it is sufficient, and undefined if only the whole chart is. */
function widen(
  part: ChartPart,
  { byKey }: ChartView,
  contents: ChartContents,
  { numbers, drafts }: { numbers: ReadonlySet<string>; drafts: readonly WatchedDraft[] },
): ChartPart | undefined {
  const reports = [...byKey.values()].filter(
    ({ resource }) =>
      resource.resourceType === 'DiagnosticReport' &&
      valuesOf(objectsOf(resource['identifier'])).some((one) => numbers.has(one)),
  );
  // The links of an imported resource can be resolved only in the whole chart.
  if (!reports.every(isMaintainedHere)) return undefined;
  const afterHeight = reports
    .flatMap(({ kept }) => kept.versions)
    .reduce((min, { hit }) => Math.min(min, ((hit?.refiled ?? hit)?.height ?? 0) - 1), part.afterHeight);
  if (afterHeight < part.afterHeight) return { ...part, afterHeight };

  const changes = new Map(drafts.flatMap((draft) => [...draft.changes]));
  const asked = [
    ...drafts.flatMap(({ askedKeys }) => [...askedKeys]),
    ...[...changes].flatMap(([key, resource]) => [key, ...referencesIn(resource)]),
  ];
  const listed = new Set([
    ...part.types,
    ...drafts.flatMap(({ askedTypes }) => [...askedTypes].filter((type) => !ORDER_TYPES.has(type))),
  ]);
  const missing = [
    ...asked.filter((key) => !byKey.has(key) && contents.has(TERMS.key(key))),
    ...contents.keysOf(listed).filter((key) => !byKey.has(key)),
  ];
  if (missing.length > 0) {
    const types = [...new Set([...part.types, ...missing.map((key) => key.slice(0, key.indexOf('/')))])];
    return types.length > part.types.length ? { ...part, types } : undefined;
  }
  const isSelfContained = [...changes.keys()].every((key) => {
    const view = byKey.get(key);
    return view ? isMaintainedHere(view) : !contents.has(TERMS.reference(key));
  });
  return isSelfContained ? part : undefined;
}

const revisesByContainer = ({ orders }: PatientMessage): boolean =>
  orders
    .flatMap((order) => (order.container === undefined ? [] : [order, ...order.results]))
    .some(({ status }) => status === 'corrected' || status === 'cancelled' || status === 'entered-in-error');

/** The identifier values by which the conversion can find a stored report. */
const orderNumbers = ({ orders }: PatientMessage): string[] =>
  orders.flatMap(({ key, nextKey, elements, parentNumbers }) => [
    key,
    nextKey,
    ...valuesOf([...objectsOf(elements['identifier']), ...parentNumbers]),
  ]);

const valuesOf = (identifiers: readonly JsonObject[]): string[] =>
  identifiers.flatMap(({ value }) => textOf(value) ?? []);
