/** The medicines that accompany a plot: the current list, and the days on which one started, changed or stopped. */
import { DAY_MS, localStartMs, whenOf, type When } from '#base';
import { toHex } from '#crypto';
import {
  at,
  changeOf,
  isByClinician,
  medicineEvents,
  wasChanged,
  type JsonObject,
  type MedicineEvent,
} from '#client/clinical';
import {
  buildDisplayContext,
  isReplaced,
  parseRecordResource,
  tolerateFailure,
  type OpenedRecord,
} from '#client/sdk';
import type { ChartAccess } from '../chart-access.ts';
import { openedRecordCache, recordById } from '../find-and-open.ts';
import { loadKeyInformation, type KeyInformationView } from '../key-information.ts';
import { patientIdentity } from '../patient-identity.ts';

/** How far back the versions of one entry are followed. */
const VERSIONS_MAX = 16;
/** A checkpoint lists a finished course for this long. */
const FINISHED_LISTED_MS = 92 * DAY_MS;

export interface MedicineMark extends MedicineEvent {
  when: When;
  /** The hex id of the entry's current version. */
  record: string;
}

export interface PlottedMedicines {
  /** Oldest first. */
  marks: MedicineMark[];
  /** Whether a change since `fromMs` may lack its mark. */
  isPartial: boolean;
  sections: KeyInformationView['sections'];
  gap: KeyInformationView['banner']['gap'];
}

/**
 * A version holds only its own change, so earlier doses need earlier versions. They are opened only with `withVersions`,
 * and never under a share. Everything else is open for the banner anyway.
 */
export async function getPlottedMedicines(
  chart: ChartAccess,
  { fromMs, withVersions }: { fromMs: number; withVersions: boolean },
): Promise<PlottedMedicines> {
  const view = await loadKeyInformation(chart);
  const records = [...openedRecordCache(chart).values()];
  const context = buildDisplayContext(records, await patientIdentity(chart, records), { calendar: 'reader' });
  const sections = view.sections.filter(
    ({ section }) => section.startsWith('drugs') && section !== 'drugs-ended',
  );
  const entries = await Promise.all(
    records.map(async (record) => {
      const id = toHex(record.hit.recordId);
      const resource = parseRecordResource(record);
      const isCurrent = resource && !isReplaced(record.hit) && !context.isSuperseded(resource);
      const events = isCurrent ? medicineEvents(resource, context) : [];
      const [first] = events;
      if (first === undefined) return { marks: [], isWhole: true };
      const { doses, isWhole } = await earlierDoses(chart, record, fromMs, withVersions && !chart.share);
      const all = [
        ...doses.map((dose) => ({ ...dose, kind: 'changed' as const, name: first.name })),
        ...events,
      ];
      return {
        marks: all.map((one) => ({ ...one, record: id, when: whenOf(one.date, Date.parse(one.date)) })),
        isWhole,
      };
    }),
  );
  const marks = entries.flatMap((one) => one.marks).filter(({ when }) => localStartMs(when) >= fromMs);
  const distinct = new Map(
    marks.map((one) => [JSON.stringify([one.when, one.kind, one.name, one.dose]), one]),
  );
  return {
    marks: [...distinct.values()].toSorted((a, b) => localStartMs(a.when) - localStartMs(b.when)),
    isPartial:
      view.proof === null ||
      view.proof.gap !== undefined ||
      sections.some(({ isPartial }) => isPartial) ||
      entries.some(({ isWhole }) => !isWhole) ||
      (view.checkpoint !== undefined && fromMs < Date.now() - FINISHED_LISTED_MS),
    sections,
    gap: view.banner.gap,
  };
}

/**
 * The changes of dose that later changes have replaced. An edit that gives another dose corrects the last change,
 * which is then left out.
 */
async function earlierDoses(
  chart: ChartAccess,
  current: OpenedRecord,
  fromMs: number,
  mayOpen: boolean,
): Promise<{ doses: { date: string; dose: string }[]; isWhole: boolean }> {
  const { versions, isWhole } = await openChangedVersions(chart, current, fromMs, mayOpen);
  // The patient's version of a clinician's entry is only a proposal. If it was accepted, the next version repeats it.
  const first = versions.findLastIndex((one) => isByClinician(resourceOf(one)));
  const held = versions.filter((one, i) => i === 0 || i > first || isByClinician(resourceOf(one)));
  const doses: { date: string; dose: string }[] = [];
  const corrected = new Set<string>();
  /** The edit that overwrote a change, until the search reaches the dose before it. */
  let edit: JsonObject | undefined;
  let hasEdit = false;
  for (const version of held) {
    const resource = resourceOf(version);
    const change = changeOf(resource);
    if (change === undefined) {
      if (version.hit.timeMs < fromMs || !wasChanged(resource)) break;
      edit ??= resource;
      hasEdit = true;
    }
    if (change?.action !== 'dose') continue;
    const { date, dose = '' } = change;
    if (edit && doseOf(edit) !== dose) corrected.add(date + dose);
    edit = undefined;
    if (version !== current && !corrected.has(date + dose)) doses.unshift({ date, dose });
  }
  return { doses, isWhole: isWhole && !hasEdit };
}

/** An entry's versions, newest first, back to the first that precedes `fromMs` or every change. */
async function openChangedVersions(
  chart: ChartAccess,
  current: OpenedRecord,
  fromMs: number,
  mayOpen: boolean,
): Promise<{ versions: OpenedRecord[]; isWhole: boolean }> {
  const versions = [current];
  let version = current;
  while (versions.length <= VERSIONS_MAX) {
    const { previous, timeMs } = version.hit;
    // Only an older version shows whether the patient's is a proposal.
    const mayBeProposal = isByClinician(resourceOf(current)) && !isByClinician(resourceOf(version));
    if (previous === null || (timeMs < fromMs && !mayBeProposal) || !wasChanged(resourceOf(version)))
      return { versions, isWhole: true };
    const id = toHex(previous);
    const earlier =
      openedRecordCache(chart).get(id) ??
      (mayOpen ? await recordById(chart, id).catch(tolerateFailure(chart.options)) : undefined);
    if (earlier === undefined) break;
    versions.push(earlier);
    version = earlier;
  }
  return { versions, isWhole: false };
}

const doseOf = ({ dosage, dosageInstruction }: JsonObject): unknown =>
  at(dosage ?? dosageInstruction, 'text');

const resourceOf = (record: OpenedRecord) => parseRecordResource(record) ?? {};
