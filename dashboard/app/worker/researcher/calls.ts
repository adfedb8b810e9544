import { listResearcherAccesses } from './audit-log.ts';
import { exportStudy } from './export.ts';
import { listSentRequests, sendStudyRequest } from './requests.ts';
import { listStudies } from './studies.ts';

/** The worker calls for a researcher's pages. */
export const researcherCalls = {
  'researcher.studies': listStudies,
  'researcher.requests': listSentRequests,
  'researcher.ask': sendStudyRequest,
  'researcher.export': exportStudy,
  'researcher.accesses': listResearcherAccesses,
};
