/**
 * Finds the entries of a message that must stay out of shares. It reads the stored original, so the same rules
 * apply to a new message and to one that an earlier release converted. Only the sender's marks count, never
 * the kind of test or document.
 */
import { RESTRICTED_LABEL, restricts } from '../cda/confidentiality.ts';
import { at, isObject, objectsOf, textOf, type Resource } from '../resource.ts';
import { withholdingOf } from '../withholding.ts';
import { keyOf, type ChartDraft } from './chart-draft.ts';
import { commentOf, localSystem } from './datatypes.ts';
import { Hl7Error } from './hl7-error.ts';
import { isOriginal, originalBytes } from '../codes/hl7-names.ts';
import { groupOrders, testOf, type OrderGroup } from './order-groups.ts';
import { decodeStored, type Segment } from './segments.ts';
import { namesAllergy } from './sources.ts';
import { COLLECTION_SHIFT_MS_MAX, hasNumber, storedTest, timeOf } from './stored-report.ts';

/** MSH-8 and OBX-13 have no table, and often hold a password or a user's name, so only these values count. */
const RESTRICTED = /^(?:[RV]|RE|VR|(?:VERY )?RESTRICTED|CONFIDENTIAL)$/i;
/** OBX-26 (table 0909): withheld, or withheld until a physician releases it. */
const UNRELEASED = /^(?:SWTH|SIDC)$/i;
/** ARV-3 (table 0717): restrictions of the patient's details. */
const DEMOGRAPHIC = /^(?:DEM|PID-\d+)$/;

type Chart = Pick<ChartDraft, 'get' | 'all' | 'changes'>;

/** Whether `findRestricted` can find anything, which is known without the chart. */
export function mayRestrict(original: Resource): boolean {
  const segments = segmentsOf(original) ?? [];
  return (
    patientNotes(segments).length > 0 ||
    segments.some(
      (one) => restrictsMessage(one) || restrictsContent(one) || accessRestriction(one).length > 0,
    )
  );
}

/** Returns the restricted entries as `Type/id`. */
export function findRestricted(original: Resource, chart: Chart): string[] {
  const segments = segmentsOf(original);
  if (segments === undefined) return [];
  const related = resolve(at(original, 'context', 'related'), chart);
  const visits = resolve(at(original, 'context', 'encounter'), chart);
  const scopes = segments.flatMap(accessRestriction);
  const isWhole =
    segments.some(restrictsMessage) || scopes.some((scope) => scope !== 'LOC' && !DEMOGRAPHIC.test(scope));
  const reports = related.filter(({ resourceType }) => resourceType === 'DiagnosticReport');
  const orders = groupOrders(segments, segments[0].at(9, 2) || segments[0].at(9).slice(-3));
  const hasDocument = reports.length < related.length;
  const entries =
    isWhole || (hasDocument && segments.some(restrictsContent))
      ? related.flatMap((one) => [one, ...resolve(one['result'], chart)])
      : restrictedResults(orders, reports, chart);
  const restricted = [
    ...entries,
    ...patientNotes(segments).flatMap((note) => reportsQuoting(note, reports)),
    ...(isWhole ? statedAllergies(original, chart) : []),
    ...(isWhole || scopes.includes('LOC') ? visits : []),
    ...(scopes.some((scope) => DEMOGRAPHIC.test(scope)) ? resolve(original['subject'], chart) : []),
  ];
  return [...new Set(restricted.map(keyOf))];
}

/**
 * Returns, as `Type/id`, what a message adds to an order whose reports and results its sender has all restricted. Many
 * senders mark only an order's first message.
 * @param known the restricted entries that have no label
 */
export function findContinued(draft: ChartDraft, known: ReadonlySet<string> = new Set()): string[] {
  const isRestricted = (one: Resource): boolean =>
    known.has(keyOf(one)) || withholdingOf(one) === 'restricted';
  const isWhollyRestricted = (report: Resource): boolean => {
    if (!isRestricted(report)) return false;
    const results = objectsOf(report['result']).map(({ reference }) => draft.before(String(reference)));
    // A report without results may be restricted only for a note about the patient in its comment.
    if (results.length === 0) return report['conclusion'] === undefined;
    return results.every((one) => one === undefined || isRestricted(one));
  };
  return [...draft.changes.values()].flatMap((report) => {
    if (report.resourceType !== 'DiagnosticReport') return [];
    const before = draft.before(keyOf(report));
    const earlier = before ? [before] : reportsOfSpecimen(report, draft);
    if (earlier.length === 0 || !earlier.every(isWhollyRestricted)) return [];
    return [report, ...resolve(report['result'], draft)].map(keyOf).filter((key) => draft.changes.has(key));
  });
}

/**
 * The stored reports to which the laboratory has added this one. A whole requisition shares its placer number, and a
 * laboratory uses its own numbers again.
 */
function reportsOfSpecimen(report: Resource, draft: ChartDraft): Resource[] {
  const filler = objectsOf(report['identifier']).filter(({ system }) =>
    textOf(system)?.startsWith(localSystem('filler')),
  );
  const isNear = (one: Resource): boolean =>
    Math.abs(timeOf(one) - timeOf(report)) <= COLLECTION_SHIFT_MS_MAX;
  return draft.stored('DiagnosticReport').filter((one) => hasNumber(one, filler) && isNear(one));
}

/** Adds a security label to the entries that the draft's message restricts. Later versions keep it. */
export function labelRestricted(draft: ChartDraft): void {
  const originals = [...draft.changes.values()].filter(isOriginal);
  for (const key of [
    ...originals.flatMap((original) => findRestricted(original, draft)),
    ...findContinued(draft),
  ]) {
    const entry = draft.get(key);
    if (entry === undefined || withholdingOf(entry) === 'restricted') continue;
    const meta = isObject(entry['meta']) ? entry['meta'] : {};
    draft.put({ ...entry, meta: { ...meta, security: [...objectsOf(meta['security']), RESTRICTED_LABEL] } });
  }
}

function segmentsOf(original: Resource): [Segment, ...Segment[]] | undefined {
  try {
    return decodeStored(originalBytes(original));
  } catch (error) {
    if (error instanceof Hl7Error) return undefined;
    throw error;
  }
}

const resolve = (references: unknown, chart: Chart): Resource[] =>
  objectsOf(references).flatMap(({ reference }) => chart.get(String(reference)) ?? []);

const isConfidential = (segment: Segment, position: number): boolean =>
  segment.repetitions(position).some((field) => restricts(field.at(1) || field.at(2)));

function restrictsMessage(segment: Segment): boolean {
  switch (segment.name) {
    case 'MSH':
      return RESTRICTED.test(segment.at(8)) || isConfidential(segment, 26) || segment.text(28) !== '';
    case 'PD1':
      return segment.at(12).toUpperCase() === 'Y';
    case 'PV2':
      return segment.at(22).toUpperCase() === 'Y';
    // A French report that is hidden from health professionals.
    case 'OBX':
      return segment.at(3) === 'MASQUE_PS' && segment.at(5).toUpperCase() === 'Y';
    default:
      return false;
  }
}

function restrictsContent(segment: Segment | undefined): boolean {
  switch (segment?.name) {
    case 'TXA':
      return isConfidential(segment, 18) || segment.at(19).toUpperCase() === 'UN';
    case 'ORC':
      return isConfidential(segment, 28);
    case 'OBX':
      return RESTRICTED.test(segment.at(13)) || UNRELEASED.test(segment.at(26));
    default:
      return false;
  }
}

/** What an ARV segment restricts, unless it deletes a restriction, states none, or opts in. */
function accessRestriction(segment: Segment): string[] {
  if (segment.name !== 'ARV' || segment.at(2).toUpperCase() === 'D') return [];
  const scope = segment.at(3).toUpperCase();
  return ['NO', 'OI', 'OPTIN'].includes(scope) && !isConfidential(segment, 7) ? [] : [scope];
}

/** A restricted result takes its report along, because the report's comment and files may repeat it. */
function restrictedResults(
  orders: readonly OrderGroup[],
  reports: readonly Resource[],
  chart: Chart,
): Resource[] {
  const numberOf = ({ obr, orc }: OrderGroup): string =>
    obr.at(3) || orc?.at(3) || obr.at(2) || (orc?.at(2) ?? '');
  const placerOf = ({ obr, orc }: OrderGroup): string => obr.at(2) || (orc?.at(2) ?? '');
  return orders.flatMap((order) => {
    // Some senders send one ORC for all the tests of an order.
    const orc =
      order.orc ??
      orders.find((one) => one.orc && numberOf(one) === numberOf(order))?.orc ??
      orders.find((one) => one.orc && placerOf(one) !== '' && placerOf(one) === placerOf(order))?.orc;
    const marked = order.results.filter(({ obx }) => restrictsContent(obx));
    if (!restrictsContent(orc) && marked.length === 0) return [];
    const numbered = narrow(reports, ({ identifier }) =>
      objectsOf(identifier).some(({ value }) => value === numberOf(order)),
    );
    return narrow(numbered, (one) => storedTest(one) === testOf(order.obr, 4)).flatMap((report) => {
      const results = resolve(report['result'], chart);
      const named = marked.flatMap(({ obx }) => narrow(results, (one) => storedTest(one) === testOf(obx, 3)));
      return [report, ...(restrictsContent(orc) ? results : named)];
    });
  });
}

/** Keeps all candidates if none matches, so that a mark is never lost. */
function narrow(all: readonly Resource[], matches: (one: Resource) => boolean): readonly Resource[] {
  return all.some(matches) ? all.filter(matches) : all;
}

/** Every message repeats the allergies, so only those that this one added or changed are its own. */
const statedAllergies = (original: Resource, chart: Chart): Resource[] =>
  chart.all('AllergyIntolerance').filter((allergy) => {
    const times = [allergy['recordedDate'], at(allergy, 'meta', 'lastUpdated')];
    const isOwn = chart.changes.has(keyOf(allergy)) || times.includes(original['date']);
    return isOwn && namesAllergy(original, allergy);
  });

/**
 * The notes before the first order. They are about the patient, her visit or her allergies, but become part of
 * the first report's comment.
 */
function patientNotes(segments: readonly Segment[]): string[] {
  const end = segments.findIndex(({ name }) => ['ORC', 'OBR', 'OBX', 'SPM'].includes(name));
  return segments.slice(0, Math.max(0, end)).flatMap((one) => (one.name === 'NTE' && commentOf(one)) || []);
}

const visibleAscii = (text: string): string => text.replaceAll(/\\\.BR\\|[^!-~]/g, '');

/**
 * An earlier release may have stored the note in another character set, in which only its ASCII is the same, or with its
 * line breaks unread.
 */
function reportsQuoting(note: string, reports: readonly Resource[]): readonly Resource[] {
  const alike = reports.filter(
    ({ conclusion }) =>
      typeof conclusion === 'string' && visibleAscii(conclusion).includes(visibleAscii(note)),
  );
  return narrow(alike, ({ conclusion }) => textOf(conclusion)?.includes(note.trim()) === true);
}
