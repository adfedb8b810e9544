/** All that the FHIR server knows about registering patients. Only a server started with `--registrar` does it. */
import type { JsonObject, Resource } from '#client/clinical';
import type { CallOptions } from '#client/sdk';

/** A Patient whom the server does not know. */
export interface Applicant {
  readonly resource: Resource;
  readonly place: string;
  /** Her identifiers in the systems that are declared unique. */
  readonly numbers: readonly JsonObject[];
  /** The server's own patients who have her name and could have her date of birth. */
  readonly namesakes: readonly string[];
  /** Whether an account with her name and date of birth is known to be somebody else's. */
  isDistinctFrom(this: void, patient: string): boolean;
}

export interface Registrar {
  /** @returns the hex ids of the new accounts */
  register(applicants: readonly Applicant[], options: CallOptions): Promise<string[]>;
  /** Called once the applicants' Patient resources are stored. */
  finish(applicants: readonly Applicant[]): void;
}
