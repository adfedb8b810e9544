import { listResearcherAccesses } from './audit-log.ts';
import { exportStudy } from './export.ts';
import { listSentRequests, sendStudyRequest } from './requests.ts';
import { listStudies } from './studies.ts';

/** The worker calls for a researcher's pages. */
export const researcherCalls = {
  'researcher.listStudies': listStudies,
  'researcher.listSentRequests': listSentRequests,
  'researcher.sendStudyRequest': sendStudyRequest,
  'researcher.exportStudy': exportStudy,
  'researcher.listResearcherAccesses': listResearcherAccesses,
};
