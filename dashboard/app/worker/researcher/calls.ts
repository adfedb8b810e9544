import { withClient } from '../rpc/with-client.ts';
import { accesses } from './audit-log.ts';
import { exportStudy } from './export.ts';
import { ask, sentRequests } from './requests.ts';
import { studies } from './studies.ts';

/** What a researcher's pages ask of the worker. */
export const researcherCalls = {
  'researcher.studies': withClient(studies),
  'researcher.requests': withClient(sentRequests),
  'researcher.ask': withClient(ask),
  'researcher.export': withClient(exportStudy),
  'researcher.accesses': withClient(accesses),
};
