/** The FHIR server's interface to patient registration, which is enabled only with `--registrar`. */
import type { JsonObject, Resource } from '#client/clinical';
import type { CallOptions } from '#client/sdk';

/** A Patient whom the server does not know. */
export interface Applicant {
  readonly resource: Resource;
  readonly place: string;
  /** The applicant's identifiers in the systems that are declared unique. */
  readonly numbers: readonly JsonObject[];
  /** The server's patients with the same name and a compatible date of birth. */
  readonly namesakes: readonly string[];
  /** Whether an account with the same name and date of birth is known to belong to somebody else. */
  isDistinctFrom(this: void, patient: string): boolean;
}

export interface Registrar {
  /** @returns the hex ids of the new accounts */
  register(applicants: readonly Applicant[], options: CallOptions): Promise<string[]>;
  /** Called once the applicants' Patient resources are stored. */
  finish(applicants: readonly Applicant[]): void;
}
