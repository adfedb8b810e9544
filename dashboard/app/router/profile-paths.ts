/** A guardian has every page of a patient once more for each ward, so an address always says whose record it is about. */

/** Where a profile's pages are. `ward` is a hex id, or empty for one's own. */
export const patientBase = (ward: string): string => (ward === '' ? '/patient' : `/patient/wards/${ward}`);

/** The ward whose page this is: empty for one's own, and undefined for a page of no profile. */
export function profileIn(path: string): string | undefined {
  const match = /^\/patient(?:\/wards\/([^/]+))?(?:\/|$)/.exec(path);
  return match === null ? undefined : (match[1] ?? '');
}
