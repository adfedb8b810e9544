/**
 * Reads the key information through a checkpoint. Each step bails out if the whole chart could give a
 * different result.
 */
import { toHex } from '#crypto';
import {
  affectsHistory,
  monthAt,
  ownNamesOf,
  PERIOD_ALL,
  referredNamesOf,
  shownMedicines,
  xmlOriginalsOf,
  type RecordContext,
  type Resource,
} from '#client/clinical';
import { ClientError } from '#node/api';
import type { ChartRecords } from '../entries/chart-records.ts';
import { completenessOf, openingGaps } from '../entries/gaps.ts';
import type { FoundRecords } from '../entries/source.ts';
import { buildDisplayContext, isReplaced, parseRecordResource } from '../../records/store/versions.ts';
import { EMERGENCY_COMPARTMENT } from '../emergency/compartment.ts';
import { isOwner } from '../../records/patient/owner-resource.ts';
import type { Hit } from '../../records/search/search.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { Checkpoint } from './checkpoints.ts';
import { fingerprintOf, hasEarlierHistory } from './format.ts';
import type { KeyRecords, KeySearch } from './key-records.ts';
import { findSources, idOf, resourcesOf, type KeyPart } from './key-sources.ts';
import { NEW_RECORDS_MAX } from './thresholds.ts';

export async function findSince(
  chart: ChartRecords,
  checkpoint: Checkpoint,
  part: KeyPart,
  options: CallOptions,
): Promise<(FoundRecords & Pick<KeySearch, 'since'>) | undefined> {
  if (checkpoint.lists[part] === undefined) return undefined;
  // The banner's allergies are history in no release.
  if (part === 'key' && hasEarlierHistory(checkpoint)) return undefined;
  const [{ found, written }] = await Promise.all([
    findSources(chart, part, { sinceMs: checkpoint.timeMs + 1 }, options),
    chart.prefetchListed(checkpoint.lists[part], options),
  ]);
  const corrected = written.flatMap(({ previous }) => (previous ? [toHex(previous)] : []));
  if (!found.complete || namesHistory(checkpoint, { own: corrected, referred: [] })) return undefined;
  if (await chart.omitsDeviceEntries(checkpoint, options)) return undefined;
  const listed = await chart.listed(checkpoint, { list: part, since: written }, options);
  return listed && { ...found, hits: [...found.hits, ...listed], since: { checkpoint, written } };
}

/**
 * Opens the records found through a checkpoint. Returns `more` if the `banner` list is insufficient but the
 * `key` list may be sufficient.
 */
export async function openSince(
  chart: ChartRecords,
  { hits, height, part, state, since }: KeySearch,
  options: CallOptions,
): Promise<KeyRecords | 'more' | undefined> {
  const opened = await chart
    .openAvailable(
      hits.filter((hit) => !isReplaced(hit)),
      options,
    )
    .catch((error: unknown) => {
      if (error instanceof ClientError && error.code === 'no-access') return undefined;
      throw error;
    });
  if (opened === undefined || since === undefined) return undefined;
  const { checkpoint, written } = since;
  const { records, unreadable } = opened;
  // The checkpoint may name a wrong compartment, which only a search of the whole chart can tell from damage.
  if (unreadable.some((hit) => hit.height <= checkpoint.height)) return undefined;
  const completeness = completenessOf(openingGaps(opened));
  const history = checkpoint.history.counts;
  const added = resourcesOf(records.filter(({ hit }) => hit.height > checkpoint.height));
  if (part === 'banner' && added.some(({ resourceType }) => resourceType !== 'DocumentReference'))
    return 'more';
  const context = keyContext(checkpoint.patient, { records, history }, state?.timeMs ?? checkpoint.timeMs);
  const hasHistory = checkpoint.history.names.size > 0;
  if (touchesHistory(checkpoint, added) || (hasHistory && affectsHistory(added, context))) return undefined;
  if (showsPivot(checkpoint, records, context)) return undefined;
  if (written.some(({ compartment }) => compartment.category === 'document') && lacksOriginals(context))
    return undefined;
  const isBehind = written.length >= NEW_RECORDS_MAX || written.some(isMisfiledForEmergencies);
  return {
    records,
    setAside: chart.unreadable.setAside(hits),
    height,
    history,
    checkpoint,
    state,
    isCheckpointDue: state?.canWrite === true && completeness.complete && isBehind,
    ...completeness,
  };
}

/** The context in which a checkpoint is made and checked. */
export function keyContext(
  patient: Uint8Array,
  { records, history }: Pick<KeyRecords, 'records' | 'history'>,
  nowMs: number,
): RecordContext {
  const owner = resourcesOf(records).find((resource) => isOwner(resource, patient));
  return buildDisplayContext(records, owner, { nowMs, history });
}

/**
 * Whether any of these resources replaces a record that is included in a checkpoint's counts, or refers to a
 * record that the checkpoint omits.
 */
export const touchesHistory = (checkpoint: Checkpoint, resources: readonly Resource[]): boolean =>
  namesHistory(checkpoint, {
    own: resources.flatMap(ownNamesOf),
    referred: resources.flatMap(referredNamesOf),
  });

function namesHistory(
  { history: { names, pivots } }: Checkpoint,
  { own, referred }: { readonly own: readonly string[]; readonly referred: readonly string[] },
): boolean {
  if (names.size === 0) return false;
  return (
    own.map(fingerprintOf).some((one) => names.has(one) || pivots.has(one)) ||
    referred.some((name) => names.has(fingerprintOf(name)))
  );
}

function showsPivot(
  { history }: Checkpoint,
  records: KeyRecords['records'],
  context: RecordContext,
): boolean {
  const shown = new Set<unknown>(shownMedicines(context));
  return records.some(
    (one) => shown.has(parseRecordResource(one)) && history.pivots.has(fingerprintOf(idOf(one.hit))),
  );
}

const lacksOriginals = (context: RecordContext): boolean =>
  context.resources.some((one) => xmlOriginalsOf(one).some((url) => context.resolve(url, one) === undefined));

/**
 * Whether an emergency doctor would miss this record. After a checkpoint, only `all` and the month of writing
 * are searched.
 */
const isMisfiledForEmergencies = ({ compartment: { category, period }, timeMs }: Hit): boolean =>
  category === EMERGENCY_COMPARTMENT.category && period !== PERIOD_ALL && period !== monthAt(timeMs);
