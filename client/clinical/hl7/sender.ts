/** The sender's context while one of its messages is parsed. */
import type { ImportTimeZone } from '../datatypes/time-zone.ts';
import type { LocalCodes, SenderHabits } from '../screening/local-codes.ts';
import type { Segment } from './segments.ts';

export interface SenderContext {
  /** MSH-3. */
  readonly application: string;
  /** MSH-4. */
  readonly facility: string;
  readonly zone: ImportTimeZone | undefined;
  /**
   * Identifier systems keyed by `AUTHORITY` or `AUTHORITY:TYPE`. The key `@FACILITY` applies when that sender
   * omits the authority.
   */
  readonly authorities?: ReadonlyMap<string, string> | undefined;
  readonly localCodes: LocalCodes | undefined;
  readonly habits: SenderHabits | undefined;
  /** Reads neither the hour 24 nor a fraction without its point, like releases up to 0.10.0. */
  readonly hasStrictTimes?: boolean | undefined;
  /**
   * Collects the faults that do not cause the message to be rejected. Each names a field and never quotes it.
   */
  readonly problems: Set<string>;
}

/**
 * Returns the settings for a sender. An entry for the application takes precedence over one for its whole
 * facility.
 */
export function habitsOf(
  local: LocalCodes | undefined,
  application: string,
  facility: string,
): SenderHabits | undefined {
  const entries = local?.senders?.filter((one) => one.facility === facility) ?? [];
  return (
    entries.find((one) => one.application === application) ??
    entries.find((one) => one.application === undefined)
  );
}

export const senderOf = (msh: Segment): Pick<SenderContext, 'application' | 'facility'> => ({
  application: msh.at(3) || msh.at(3, 2),
  facility: msh.at(4) || msh.at(4, 2),
});
