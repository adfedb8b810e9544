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

const COVERAGE = /^keys:(\d{1,15})(?::(\d{1,15}))?$/;

export const encodeGrantCoverage = (serial: number, emptyAtHeight: number | undefined): string =>
  emptyAtHeight === undefined ? `keys:${serial}` : `keys:${serial}:${emptyAtHeight}`;

export function parseGrantCoverage(keywords: readonly string[]): GrantCoverage {
  const [, serial, emptyAtHeight] = keywords.map((keyword) => COVERAGE.exec(keyword)).find(Boolean) ?? [];
  return {
    ...(serial === undefined ? {} : { serial: Number(serial) }),
    ...(emptyAtHeight === undefined ? {} : { emptyAtHeight: Number(emptyAtHeight) }),
  };
}
