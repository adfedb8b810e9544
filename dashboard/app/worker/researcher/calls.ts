import { withClient } from '../rpc/with-client.ts';
import { listResearcherAccesses } from './audit-log.ts';
import { exportStudy } from './export.ts';
import { listSentRequests, sendStudyRequest } from './requests.ts';
import { listStudies } from './studies.ts';

/** What a researcher's pages ask of the worker. */
export const researcherCalls = {
  'researcher.studies': withClient(listStudies),
  'researcher.requests': withClient(listSentRequests),
  'researcher.ask': withClient(sendStudyRequest),
  'researcher.export': withClient(exportStudy),
  'researcher.accesses': withClient(listResearcherAccesses),
};
