import { listResearcherAccesses } from './audit-log.ts';
import { exportStudy } from './export.ts';
import { listSentRequests, sendStudyRequest } from './requests.ts';
import { listStudies } from './studies.ts';

/** What a researcher's pages ask of the worker. */
export const researcherCalls = {
  'researcher.studies': listStudies,
  'researcher.requests': listSentRequests,
  'researcher.ask': sendStudyRequest,
  'researcher.export': exportStudy,
  'researcher.accesses': listResearcherAccesses,
};
