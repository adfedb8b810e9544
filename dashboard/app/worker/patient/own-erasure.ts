import { isHersAlone } from '#consensus/ledger';
import { followState } from '#client/sdk';
import type { ChartAccess } from '../record/chart-access.ts';

/** Whether nobody else could cancel a request to erase that the user made now. */
export const decidesErasureAlone = ({ client, patient, options }: ChartAccess): Promise<boolean> =>
  followState(
    client,
    (get, block) => isHersAlone(get, patient, { by: client.keys.id, height: block.height + 1 }, block),
    options,
  );
