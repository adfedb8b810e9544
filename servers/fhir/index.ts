/** A FHIR R4 server for the records of one account. It is an ordinary client of the network. */
export { AccessScopes } from './auth/access.ts';
export type { FhirAccount, TeamPatients } from './account/account.ts';
export { PersonAccount } from './account/person-account.ts';
export { TeamAccount } from './institution/team-account.ts';
export { ENROLLED_SCOPES, EnrolledAccount } from './account/enrolled-account.ts';
export { FhirError, isOutage, toFhirError } from './fhir-error.ts';
export type { OAuthServerInit } from './auth/oauth-server.ts';
export { parseOpenIdSettings } from './auth/settings.ts';
export { clientWarnings, parseRegisteredClients } from './auth/registered-clients.ts';
export { PatientRegistration, type RegisteredPatient } from './registrar/patient-registration.ts';
export { seal as sealFile, SharedStore, unseal as unsealFile } from './account/shared-store.ts';
export {
  backendServicesToken,
  parseClientKey,
  publicKeySet,
  type ClientKey,
} from './pull/backend-services.ts';
export { notReady, pullExport, type PullResult } from './pull/pull.ts';
export { PULL_PROBLEMS, PullState, type PullProblem } from './pull/pull-state.ts';
export { RemoteServer, type TokenSource } from './pull/remote-server.ts';
export { FhirRouter, type FhirRouterInit } from './router.ts';
export { FhirServer } from './server.ts';
export type { StaffPage, StaffVisit } from './auth/staff-page.ts';
export { RecordSet, type FhirRepository } from './account/record-set.ts';
export type { FhirRequest, FhirResponse } from './request-response.ts';
export { PatientNumbers } from './account/patient-matching.ts';
export { MetricsServer, type Metric, type Monitored } from './metrics-server.ts';
export { ATOMIC_RESOURCES_MAX } from './write/atomicity.ts';
export { isReceptionistLogin } from './auth/receptionists.ts';
export type { ChartNeed, ChartView } from './account/chart-cache.ts';
export { isMaintainedHere } from './account/resource-view.ts';
export { editIn } from './write/clinician-edits.ts';
export { TERMS } from './institution/terms.ts';
export { writeTogether } from './write/write-queue.ts';
