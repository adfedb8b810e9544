import type { FhirRequest, FhirResponse } from '../request-response.ts';

/** A page for signed-in staff, served at `<base>/staff/<name>`. */
export interface StaffPage {
  /** The path segment, and the name by which the operator's access rules allow the page. */
  readonly name: string;
  readonly title: string;
  answer(visit: StaffVisit): Promise<FhirResponse>;
}

export interface StaffVisit {
  /** Carries the signed-in user's access. */
  readonly request: FhirRequest;
  /** The page's own address, and the path below it. */
  readonly url: string;
  readonly path: string;
  /** The fields of a POST that has passed the CSRF check. */
  readonly form: URLSearchParams | undefined;
  /** A hidden input that every form must contain. */
  readonly csrfField: string;
  /** @param body HTML, in which the caller has escaped all text */
  render(title: string, body: string, status?: number): FhirResponse;
}
