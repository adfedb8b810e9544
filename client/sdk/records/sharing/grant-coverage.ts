/** Keyword of a grant or an extension that omits records because its author lacked their keys. */
export const LACKS_KEYS = 'keys:partial';

/**
 * Which key generations a grant covers. The issuer writes this into the keywords of the terms, so that the delegate can tell
 * whether a search may miss records.
 */
export interface GrantCoverage {
  /** The serial of the newest generation that the issuer knew. Absent in grants of earlier releases. */
  readonly serial?: number;
  /** Compartments of former generations that were empty in this block were left out. */
  readonly emptyAtHeight?: number;
}

/** Keyword of a grant that omits empty compartments, but none to which a device may fall back. */
export const COVERS_FALLBACK = 'keys:fallback';

const COVERAGE = /^keys:(\d{1,15})(?::(\d{1,15}))?$/;
const ROUND_SIZE = /^keys:count:(\d{1,15})$/;

export const encodeGrantCoverage = (serial: number, emptyAtHeight: number | undefined): string =>
  emptyAtHeight === undefined ? `keys:${serial}` : `keys:${serial}:${emptyAtHeight}`;

export function parseGrantCoverage(keywords: readonly string[]): GrantCoverage {
  const [, serial, emptyAtHeight] = keywords.map((keyword) => COVERAGE.exec(keyword)).find(Boolean) ?? [];
  return {
    ...(serial === undefined ? {} : { serial: Number(serial) }),
    ...(emptyAtHeight === undefined ? {} : { emptyAtHeight: Number(emptyAtHeight) }),
  };
}

/**
 * Keyword with the number of compartments in a grant's first round. A reader who finishes an interrupted
 * round lists them again. If one has become empty meanwhile, the remaining parts skip a compartment, which
 * the delegate detects by this number.
 */
export const encodeRoundSize = (count: number): string => `keys:count:${count}`;

/** Zero if the terms name no number. */
export const parseRoundSize = (keywords: readonly string[]): number =>
  Number(keywords.map((keyword) => ROUND_SIZE.exec(keyword)).find(Boolean)?.[1] ?? 0);
