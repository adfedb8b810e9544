/** The one alert that a reader makes of an urgent set of observations. */
import { isCalendarDate } from '#base';
import { toHex } from '#crypto';
import {
  codingsOf,
  effectiveOf,
  GLUCOSE,
  hasReducedConsciousness,
  objectsOf,
  vitalSignOf,
  type JsonObject,
  type UrgentResult,
} from '#client/clinical';
import { isReplaced } from '../../records/store/versions.ts';
import type { Hit } from '../../records/search/search.ts';
import type { StoredNews2 } from './news2-keyword.ts';

export interface ScoredResult extends UrgentResult {
  readonly news2?: StoredNews2 | undefined;
}

/**
 * Makes the results of each urgent set one run, shown as its total with the values that scored. If one of them was
 * corrected, the total no longer holds, and they stay separate unless the correction was scored as a set too. A run shows only its worst set, so a value of another open
 * set that is urgent by itself stays separate too.
 */
export function joinNews2<
  T extends ScoredResult & { readonly hit: Hit; readonly acknowledgement: object | null },
>(results: readonly T[]): T[] {
  const sets = Map.groupBy(
    results,
    ({ hit, news2, timeMs }) => `${toHex(hit.writer)}/${news2?.timeMs ?? timeMs}`,
  );
  const joined = [...sets.values()].flatMap((set): { own: T; scored?: T }[] => {
    // Another urgent result of that moment, such as a glucose, is not part of the score.
    const signs = set.filter(({ news2, run }) => news2 !== undefined || isSignRun(run));
    const members = signs.filter(({ hit }) => !isReplaced(hit));
    const others = set.filter((one) => !members.includes(one));
    const [score] = members
      .filter(({ hit }) => members.length === signs.length || hit.previous !== null)
      .flatMap(({ news2 }) => (news2?.isUrgent ? news2 : []))
      .toSorted((a, b) => b.total - a.total || Number(b.isComplete) - Number(a.isComplete));
    if (score === undefined) return set.map((own) => ({ own }));
    const { total, isComplete, timeMs } = score;
    const date = members
      .map((one) => one.timeMs === timeMs && effectiveOf(one.resource))
      .find(isCalendarDate);
    const resource = {
      resourceType: 'Observation',
      status: 'final',
      code: { coding: [{ system: 'http://snomed.info/sct', code: '1104051000000101' }], text: 'NEWS2' },
      effectiveDateTime: date ?? new Date(timeMs).toISOString(),
      valueQuantity: { value: total, ...(!isComplete && { comparator: '>=' }) },
      interpretation: [{ coding: [{ code: 'HH' }] }],
      component: members.flatMap(valuesIn),
    };
    return [
      ...members.map((own) => ({ own, scored: { ...own, run: 'news2', severity: total, resource, timeMs } })),
      ...others.map((own) => ({ own })),
    ];
  });
  const worst = joined
    .flatMap(({ scored }) => (scored?.acknowledgement === null ? [scored] : []))
    .toSorted((a, b) => a.severity - b.severity)
    .at(-1);
  return joined.map(({ own, scored = own }) =>
    own.acknowledgement === null && scored.resource !== worst?.resource && isUrgentAlone(own) ? own : scored,
  );
}

const isUrgentAlone = ({ findings, resource }: UrgentResult): boolean =>
  findings.length > 0 || [resource, ...objectsOf(resource['component'])].some(hasReducedConsciousness);

/** A set that was sent one resource at a time has no keyword on its first. */
const isSignRun = (run: string): boolean => (vitalSignOf(run.split('/')[0] ?? '') ?? GLUCOSE) !== GLUCOSE;

/** Each value keeps its sender's flag. A finding marks it too, because the reader may lack the limits that raised it. */
function valuesIn({ resource, findings }: UrgentResult): JsonObject[] {
  const parts = [resource, ...objectsOf(resource['component'])]
    .map((part) => ({ part, value: Object.entries(part).filter(([name]) => name.startsWith('value')) }))
    .filter(({ value }) => value.length > 0);
  // The flag of a blood pressure belongs to its two numbers, but that of a longer panel to no value in particular.
  const shared = parts.length <= 2 ? resource['interpretation'] : undefined;
  return parts.map(({ part, value }) => {
    const { code, interpretation: sent = shared } = part;
    const finding = findings.find(
      (one) => parts.length === 1 || codingsOf(code).some((coding) => coding.code === one.code),
    );
    const interpretation = finding ? [{ coding: [{ code: finding.side === 'low' ? 'LL' : 'HH' }] }] : sent;
    return { code, ...Object.fromEntries(value), ...(interpretation !== undefined && { interpretation }) };
  });
}
