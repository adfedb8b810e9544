import { fileURLToPath } from 'node:url';

const PRELOAD = fileURLToPath(new URL('moved-clock.ts', import.meta.url));
const DAY = /^\d{4}-\d{2}-\d{2}$/;

/** A date and time zone in which the tests run again. */
export interface TestDay {
  readonly name: string;
  /** `YYYY-MM-DD` */
  readonly day: string;
  /** A zone far from UTC, in which the date differs from UTC for half of the day. */
  readonly zone: string;
}

const text = (timeMs: number): string => new Date(timeMs).toISOString().slice(0, 10);

/**
 * The end of next month, a year ahead, and the next leap day. Running on these dates catches tests that would
 * start failing later.
 */
export function futureTestDays(nowMs: number): TestDay[] {
  const now = new Date(nowMs);
  const [year, month, date] = [now.getUTCFullYear(), now.getUTCMonth(), now.getUTCDate()];
  let leap = year;
  while (new Date(Date.UTC(leap, 1, 29)).getUTCMonth() !== 1 || Date.UTC(leap, 1, 29) <= nowMs) leap += 1;
  return [
    { name: 'a month ahead', day: text(Date.UTC(year, month + 2, 0)), zone: 'Pacific/Kiritimati' },
    { name: 'a year ahead', day: text(Date.UTC(year + 1, month, date)), zone: 'America/St_Johns' },
    { name: 'on the next leap day', day: text(Date.UTC(leap, 1, 29)), zone: 'Pacific/Pago_Pago' },
  ];
}

/** Extracts `--date YYYY-MM-DD` from the test command's arguments; `date` is undefined if it is invalid. */
export function parseDateArgument(args: readonly string[]): {
  asked: boolean;
  date: string | undefined;
  rest: string[];
} {
  const at = args.indexOf('--date');
  if (at === -1) return { asked: false, date: undefined, rest: [...args] };
  const date = args[at + 1] ?? '';
  const isDay = DAY.test(date) && !Number.isNaN(Date.parse(date)) && text(Date.parse(date)) === date;
  return { asked: true, date: isDay ? date : undefined, rest: args.toSpliced(at, 2) };
}

/** The environment for processes whose clock is set to that day, at the current time of day. */
export function environmentForDate(
  day: string,
  environment: NodeJS.ProcessEnv,
  nowMs: number,
): NodeJS.ProcessEnv {
  const aheadMs = Date.parse(day) - Date.parse(text(nowMs));
  // Quote and escape the path, because folder names may contain spaces.
  const preload = `--require "${PRELOAD.replaceAll(/["\\]/g, String.raw`\$&`)}"`;
  return {
    ...environment,
    PHR_CLOCK_AHEAD_MS: String(aheadMs),
    // A devnet's processes do not inherit NODE_OPTIONS.
    PHR_CLOCK_PRELOAD: preload,
    NODE_OPTIONS: `${environment['NODE_OPTIONS'] ?? ''} ${preload}`.trim(),
  };
}
