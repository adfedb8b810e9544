/** The dependencies shared by the parts of the feed. */
import type { LocalCodes } from '#client/clinical';
import type { Hl7Settings } from '#client/clinical/hl7';
import { FhirError, type FhirRepository, type FhirRouter } from '#servers/fhir';
import { ClientError } from '#client/sdk';
import type { Inbox } from './inbox.ts';

/** The live wards: for each point of care in PV1-3, the name or id of its care team. `*` stands for all others. */
export type Wards = ReadonlyMap<string, string>;

export interface Hl7FeedInit {
  readonly router: FhirRouter;
  readonly repository: FhirRepository;
  readonly inbox: Inbox;
  readonly settings: Hl7Settings;
  /**
   * The local codes that the server's client uses for writes, so that a held message is screened with the
   * same rules as when it is filed.
   */
  readonly localCodes?: LocalCodes | undefined;
  readonly wards?: Wards | undefined;
  /** How long a message stays parked. */
  readonly parkDays: number;
  /**
   * The network's term, which changes when the network restarts from backups. A resent message may then be
   * the only remaining copy.
   */
  networkTerm(): number | undefined;
  /**
   * Receives log events. An event may include a message's sender and control id, but none of its other
   * content.
   */
  onEvent(event: { readonly event: string; readonly [fact: string]: unknown }): void;
}

export const teamOfWard = (wards: Wards | undefined, ward: string): string | undefined =>
  wards?.get(ward) ?? wards?.get('*');

/** An error's text could quote a message, so only its code is logged. */
export function codeOf(error: unknown): string {
  if (error instanceof FhirError && error.cause !== undefined) return codeOf(error.cause);
  if (error instanceof FhirError)
    return [error.status, error.issues[0]?.code, error.issues[0]?.expression].join(' ').trim();
  if (error instanceof ClientError) return error.api?.code ?? error.code;
  return error instanceof Error && 'code' in error ? String(error.code) : 'internal';
}
