import { Link } from '../../design/index.ts';
import { patientBase } from '../../router/profile-paths.ts';
import { textFor } from './ward-text.ts';

/** Other pages make no promise about who can read a record. They link to the computed list instead. */
export function WhoCanReadLink({ ward }: { ward: string }) {
  return <Link to={`${patientBase(ward)}/sharing`}>{textFor(ward, 'access.link')}</Link>;
}
