/** `#node/fhir`: a FHIR R4 server for the records of one account. A client of the network like any other. */
export { AccessScopes } from './auth/access.ts';
export { PersonAccount } from './account/account.ts';
export type { FhirAccount } from './account/account.ts';
export { ENROLLED_SCOPES, EnrolledAccount } from './account/enrolled-account.ts';
export type { PatientEnrolment } from './account/enrolled-account.ts';
export { FhirError } from './fhir-error.ts';
export { parseRegisteredClients } from './auth/registered-clients.ts';
export { PatientRegistration } from './account/patient-registration.ts';
export type { RegisteredPatient } from './account/patient-registration.ts';
export { FhirRouter } from './router.ts';
export type { FhirRouterInit } from './router.ts';
export { FhirServer } from './server.ts';
