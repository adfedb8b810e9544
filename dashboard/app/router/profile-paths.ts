/**
 * Guardians get a copy of every patient route for each ward, so the URL always identifies whose record is
 * shown.
 */

/** The base path of a profile's pages. `ward` is a hex id, or empty for the user's own profile. */
export const patientBase = (ward: string): string => (ward === '' ? '/patient' : `/patient/wards/${ward}`);

/** The ward id in a path: empty for the user's own profile, and undefined for a page outside any profile. */
export function profileIn(path: string): string | undefined {
  const match = /^\/patient(?:\/wards\/([^/]+))?(?:\/|$)/.exec(path);
  return match === null ? undefined : (match[1] ?? '');
}
