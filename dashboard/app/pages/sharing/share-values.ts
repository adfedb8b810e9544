/** What a person answers in the share wizard. */
export interface ShareValues {
  /** Hex id; empty while nobody was chosen. */
  delegate: string;
  categories: string[];
  /** `2026-10`, both included. */
  from: string;
  to: string;
  /** Also what has no month. */
  withUndated: boolean;
  purpose: string;
  /** `2026-12-22`. */
  until: string;
  /** Also what is written from now until then. It counts only where `includesCurrentMonth`. */
  includeNew: boolean;
  /** To the person who gets it. */
  message: string;
}

const DAY_MS = 86_400_000;
const DEFAULT_DAYS = 30;

/**
 * The narrowest useful answers: nothing chosen, this month and the one before, thirty days. What has no date goes with it:
 * who ticks allergies and shares none would do harm.
 */
export function defaultShare(nowMs: number): ShareValues {
  const [to = '', from = ''] = recentMonthOptions(nowMs, 2);
  const until = new Date(nowMs + DEFAULT_DAYS * DAY_MS).toISOString().slice(0, 10);
  return {
    delegate: '',
    categories: [],
    from,
    to,
    withUndated: true,
    purpose: 'TREAT',
    until,
    includeNew: true,
    message: '',
  };
}

/** A share with this person, and what it is most likely for: a researcher treats nobody. */
export const withRecipient = (
  recipients: readonly { id: string; role: string }[],
  delegate: string,
): Pick<ShareValues, 'delegate' | 'purpose' | 'includeNew'> => ({
  delegate,
  ...withPurpose(recipients.find(({ id }) => id === delegate)?.role === 'researcher' ? 'HRESCH' : 'TREAT'),
});

/** Treatment includes new records unless the person says otherwise; other purposes only if she asks for it. */
export const withPurpose = (purpose: string): Pick<ShareValues, 'purpose' | 'includeNew'> => ({
  purpose,
  includeNew: purpose === 'TREAT',
});

/** Whether the months go up to the present one. A share of an earlier period has no new records to include. */
export const includesCurrentMonth = ({ to }: ShareValues, nowMs: number): boolean =>
  to >= new Date(nowMs).toISOString().slice(0, 7);

/** The last months, newest first. */
export function recentMonthOptions(nowMs: number, count: number): string[] {
  const now = new Date(nowMs);
  return Array.from({ length: count }, (_, back) =>
    new Date(Date.UTC(now.getUTCFullYear(), now.getUTCMonth() - back, 1)).toISOString().slice(0, 7),
  );
}

/** Months of the range, oldest first, with `all` for what has none. */
export function shareMonths({ from, to, withUndated }: ShareValues): string[] {
  const months: string[] = [];
  const [year = 0, month = 1] = from.split('-').map(Number);
  for (let i = 0; i < 600; i += 1) {
    const text = new Date(Date.UTC(year, month - 1 + i, 1)).toISOString().slice(0, 7);
    if (text > to) break;
    months.push(text);
  }
  return withUndated ? [...months, 'all'] : months;
}

/** How many compartments a share needs, each category and month being one. */
export const countShareCompartments = (values: ShareValues): number =>
  values.categories.length * shareMonths(values).length;
