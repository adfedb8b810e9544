/** The share form's values and presets, and their conversion to a call's input. */
import { calendarDay } from '#base';
import { isKeyCategory } from '#client/clinical';
import type { NeededPlace } from '#client/sdk';
import type { ShareInput } from '../../worker/sharing/share-calls.ts';

export interface ShareValues {
  /** Hex id of the recipient; empty until one is chosen. */
  delegate: string;
  categories: string[];
  /** The categories that were ticked at some time since the last preset. The user has cleared those that no longer are. */
  onceTicked: string[];
  /** First and last month, such as `2026-10`. `from` may be `FIRST_RECORD`. */
  from: string;
  to: string;
  withUndated: boolean;
  /** Whether to also include other months that contain a still-active entry. */
  includeCurrent: boolean;
  purpose: string;
  /** The last day of access, such as `2026-12-22`. */
  until: string;
  /**
   * Whether to include records written before access ends. Applies only if `includesCurrentMonth` is true.
   */
  includeNew: boolean;
  /** Whether the recipient may also write; see `withTreatment`. */
  mayTreat: boolean;
  message: string;
}

type ShareScope = Omit<ShareValues, 'delegate' | 'message'>;

/** The value of `from` that reaches back to the start of the record. */
export const FIRST_RECORD = '';

/** The categories that the form offers. */
export const SHAREABLE_CATEGORIES: readonly string[] = [
  'allergy',
  'medication',
  'condition',
  'vital-signs',
  'laboratory',
  'imaging',
  'document',
  'procedure',
  'encounter',
  'care-plan',
  'immunization',
  'demographics',
  'device',
  'survey',
  'social-history',
];

const categoriesExcept = (...names: string[]): string[] =>
  SHAREABLE_CATEGORIES.filter((name) => !names.includes(name));

/** How many days ahead a share's last day can lie. */
export const DAYS_MAX = 366;
/** How many months back the form's first month can lie. */
export const MONTHS_OFFERED = 120;
/**
 * Maximum compartments in one share, which is the capacity of twelve grants. Creating more would take
 * minutes.
 */
export const COMPARTMENTS_MAX = 12 * 64;

export const PRESET_NAMES = ['opinion', 'cover', 'everything'] as const;
export type PresetName = (typeof PRESET_NAMES)[number];

/**
 * The scope of each preset. `months` counts back from the current month; without it, the share starts at the
 * first record.
 */
const PRESETS: Record<PresetName | 'research', { categories: string[]; months?: number; days: number }> = {
  opinion: {
    categories: categoriesExcept('encounter', 'care-plan', 'demographics', 'survey', 'social-history'),
    months: 6,
    days: 30,
  },
  cover: { categories: categoriesExcept('survey'), days: 14 },
  everything: { categories: [...SHAREABLE_CATEGORIES], days: 30 },
  // Nothing is preselected for a study.
  research: { categories: [], months: 2, days: 30 },
};

const monthOf = (timeMs: number): string => new Date(timeMs).toISOString().slice(0, 7);

export function presetScope(name: PresetName | 'research', nowMs: number): ShareScope {
  const { categories, months, days } = PRESETS[name];
  return {
    categories,
    onceTicked: categories,
    from: months === undefined ? FIRST_RECORD : (recentMonthOptions(nowMs, months).at(-1) ?? monthOf(nowMs)),
    to: monthOf(nowMs),
    withUndated: true,
    // Current entries open months outside the chosen ones.
    includeCurrent: name !== 'research',
    until: calendarDay(nowMs, days),
    mayTreat: name === 'cover',
    ...withPurpose(name === 'research' ? 'HRESCH' : 'TREAT'),
  };
}

/** The preset that shares exactly these records, if there is one. The end date is ignored. */
export function matchingPreset(values: ShareValues, nowMs: number): PresetName | undefined {
  const keyOf = ({
    categories,
    from,
    to,
    withUndated,
    includeCurrent,
    purpose,
    includeNew,
  }: ShareScope): string =>
    JSON.stringify([categories, from, to, withUndated, includeCurrent, purpose, includeNew]);
  return PRESET_NAMES.find(
    (name) => keyOf(presetScope(name, nowMs)) === keyOf(values) && (name !== 'cover' || values.mayTreat),
  );
}

export const defaultShare = (nowMs: number): ShareValues => ({
  delegate: '',
  message: '',
  ...presetScope('opinion', nowMs),
});

/** Sets the recipient. A change between a doctor and a researcher resets the scope, so a study never inherits a preset. */
export function withRecipient(
  values: ShareValues,
  recipients: readonly { id: string; role: string }[],
  delegate: string,
  nowMs: number,
): ShareValues {
  const presetFor = (person: string): PresetName | 'research' =>
    recipients.find(({ id }) => id === person)?.role === 'researcher' ? 'research' : 'opinion';
  const preset = presetFor(delegate);
  return {
    ...values,
    delegate,
    ...(preset === presetFor(values.delegate) ? {} : presetScope(preset, nowMs)),
  };
}

/** The categories that the SDK requires of a treating share. */
export const TREATING_CATEGORIES: readonly string[] = ['allergy', 'medication', 'vital-signs'];

/** Ticks exactly these categories, and remembers which ones the user has cleared. */
export const withCategories = (
  { onceTicked }: Pick<ShareValues, 'onceTicked'>,
  ticked: readonly string[],
): Pick<ShareValues, 'categories' | 'onceTicked'> => ({
  categories: SHAREABLE_CATEGORIES.filter((name) => ticked.includes(name)),
  onceTicked: [...new Set([...onceTicked, ...ticked])],
});

/**
 * Widens a share to what a treating colleague needs: all past and new entries of those categories, and of the key
 * information's, unless the user has cleared them.
 */
export function withTreatment(scope: ShareScope, nowMs: number): ShareScope {
  const { categories, onceTicked, until } = scope;
  const proposed = SHAREABLE_CATEGORIES.filter((name) => isKeyCategory(name) && !onceTicked.includes(name));
  return {
    ...presetScope('cover', nowMs),
    ...withCategories(scope, [...categories, ...TREATING_CATEGORIES, ...proposed]),
    until,
  };
}

/** Undoes `withTreatment`, which widened `before` and ticked `proposed`. The user's own changes since then stay. */
export function withoutTreatment(
  scope: ShareScope,
  before: ShareScope,
  proposed: readonly string[],
): ShareScope {
  const { from, to, withUndated, includeCurrent, includeNew, purpose } = before;
  const unticked = scope.categories.filter((name) => proposed.includes(name));
  const others = (names: string[]): string[] => names.filter((name) => !unticked.includes(name));
  const ticks = { categories: others(scope.categories), onceTicked: others(scope.onceTicked) };
  return { ...scope, ...ticks, from, to, withUndated, includeCurrent, includeNew, purpose, mayTreat: false };
}

/** The narrowest widening of the form's choice that has these places. */
export function including(values: ShareValues, needs: readonly NeededPlace[], nowMs: number): ShareValues {
  const isChosen = ({ month }: NeededPlace): boolean =>
    month === 'all' ? values.withUndated : values.from <= month && month <= values.to;
  const offered = needs.filter(({ category }) => SHAREABLE_CATEGORIES.includes(category));
  const outside = offered.filter((need) => !isChosen(need));
  const months = outside.flatMap(({ month, isCurrent }) => (isCurrent ? [] : month));
  const dated = months.filter((month) => month <= monthOf(nowMs));
  const wider = {
    ...values,
    ...withCategories(values, [...values.categories, ...offered.map(({ category }) => category)]),
    from: dated.reduce((a, b) => (b < a ? b : a), values.from),
    to: dated.reduce((a, b) => (b > a ? b : a), values.to),
    withUndated: values.withUndated || months.includes('all'),
    includeCurrent: values.includeCurrent || outside.some(({ isCurrent }) => isCurrent),
  };
  const isPossible =
    recentMonthOptions(nowMs, MONTHS_OFFERED).includes(wider.from) &&
    countShareCompartments(wider) <= COMPARTMENTS_MAX;
  return isPossible ? wider : { ...wider, from: FIRST_RECORD };
}

/** Treatment includes new records by default; other purposes do not. */
export const withPurpose = (purpose: string): Pick<ShareValues, 'purpose' | 'includeNew'> => ({
  purpose,
  includeNew: purpose === 'TREAT',
});

/** Whether the months go up to the present one. A share of an earlier period has no new records to include. */
export const includesCurrentMonth = ({ to }: ShareValues, nowMs: number): boolean => to >= monthOf(nowMs);

/** The last months, newest first. */
export function recentMonthOptions(nowMs: number, count: number): string[] {
  const now = new Date(nowMs);
  return Array.from({ length: count }, (_, back) =>
    monthOf(Date.UTC(now.getUTCFullYear(), now.getUTCMonth() - back, 1)),
  );
}

/** Months of the range, oldest first, with `all` for undated records. For `FIRST_RECORD` the SDK adds the earlier ones. */
export function shareMonths({ from, to, withUndated }: ShareValues): string[] {
  const months: string[] = [];
  const [year = 0, month = 1] = (from === FIRST_RECORD ? to : from).split('-').map(Number);
  for (let i = 0; i < 600; i += 1) {
    const text = monthOf(Date.UTC(year, month - 1 + i, 1));
    if (text > to) break;
    months.push(text);
  }
  return withUndated ? [...months, 'all'] : months;
}

/** The number of compartments that a share needs: one for each combination of category and month. */
export const countShareCompartments = (values: ShareValues): number =>
  values.categories.length * shareMonths(values).length;

/** Access ends with the last minute of a day in the browser's time zone. */
export const endOfDayMs = (day: string): number => new Date(`${day}T23:59:00`).getTime();

/** The input of the call. */
export function toShareInput(values: ShareValues, request: string | undefined, nowMs: number): ShareInput {
  const includeNew = values.mayTreat || (values.includeNew && includesCurrentMonth(values, nowMs));
  const isWhole =
    values.from === FIRST_RECORD && values.withUndated && includeNew && values.purpose === 'TREAT';
  return {
    delegate: values.delegate,
    categories: values.categories,
    ...(values.mayTreat && { mayTreat: true }),
    ...(values.mayTreat || isWhole ? {} : { months: shareMonths(values) }),
    includeEarlier: values.from === FIRST_RECORD,
    includeCurrent: values.includeCurrent,
    purpose: values.purpose,
    includeNew,
    message: values.message,
    expiresAtMs: endOfDayMs(values.until),
    ...(request === undefined ? {} : { request }),
  };
}
