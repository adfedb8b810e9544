import { toHex } from '#crypto';
import { purposeOf } from '#client/clinical';
import type { RecordsClient } from '../records-client.ts';
import type { GivenShare } from './given-shares.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

/**
 * A patient's running shares that are for research, or are held by a researcher whatever their purpose.
 * @param isStudy decides which recorded purposes count
 */
export async function runningStudies(
  client: RecordsClient,
  patient: Uint8Array,
  options: CallOptions,
  isStudy = (purpose: string): boolean => purposeOf(purpose)?.code === 'HRESCH',
): Promise<GivenShare[]> {
  const shares = (await client.sharing.currentShares(patient, options)).filter(
    ({ state }) => state === 'running',
  );
  const roles = await client.records.writerRoles(
    shares.map(({ delegate }) => ({ writer: delegate })),
    options,
  );
  return shares.filter(
    ({ delegate, terms }) =>
      roles.get(toHex(delegate)) === 'researcher' || (!!terms?.purpose && isStudy(terms.purpose)),
  );
}
