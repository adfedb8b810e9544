import { Link } from '../../design/index.ts';
import { patientBase } from '../../router/profile-paths.ts';
import { textFor } from './ward-text.ts';

/**
 * Links to the computed access list. Other pages use this link instead of stating who can read the record.
 */
export function WhoCanReadLink({ ward }: { ward: string }) {
  return <Link to={`${patientBase(ward)}/sharing`}>{textFor(ward, 'access.link')}</Link>;
}
