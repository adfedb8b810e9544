import { MINUTE_MS } from '#base';
import { FhirError } from '../fhir-error.ts';
import type { FhirRequest, FhirResponse } from '../request-response.ts';
import { rightsUnder, throughClient } from './access-rules.ts';
import type { AccessScopes, Principal } from './access.ts';
import { approvalPage, type ApprovalPageInit } from './approval-page.ts';
import type { Approvals } from './approvals.ts';
import { isLoopbackUrl } from './client-authentication.ts';
import { alertBox, hiddenField, htmlPage, redirect, TOKEN_FIELD } from './html-page.ts';
import type { IdentityClaims } from './id-tokens.ts';
import type { Launch, Launches } from './launches.ts';
import { OAuthError, postedForm, withParameters } from './oauth-messages.ts';
import { PatientLookup, type PatientChoice, type RecordSource } from './patient-lookup.ts';
import { RegisteredClients, type RegisteredClient } from './registered-clients.ts';
import { confinedScopes, CONTEXT_SCOPES, grantedScopes, isIdentityScope, isPatientScope } from './scopes.ts';
import { csrfField, sessionHeader, type StaffSession, type StaffSignIn } from './staff-sign-in.ts';
import { TokenStore } from './token-store.ts';
import type { Tokens } from './tokens.ts';

const CHOICE_MS = 10 * MINUTE_MS;

export interface AuthorizeEndpointInit {
  readonly clients: RegisteredClients;
  readonly approvals: Approvals;
  readonly tokens: Tokens;
  readonly launches: Launches;
  readonly signIn: StaffSignIn;
  readonly records: RecordSource;
  readonly owner: AccessScopes;
}

/** A valid authorization request, narrowed to the rights of the client and the user. */
interface Proposal extends Pick<ApprovalPageInit, 'appName' | 'cancelUrl' | 'scopes'> {
  readonly request: FhirRequest;
  readonly session: StaffSession | undefined;
  readonly principal: Principal;
  readonly launch: Launch | undefined;
  readonly lookup: PatientLookup;
}

/** SMART App Launch, standalone or from an EHR: https://hl7.org/fhir/smart-app-launch/app-launch.html */
export class AuthorizeEndpoint {
  readonly #init: AuthorizeEndpointInit;
  /**
   * Requests that were authenticated with the server's token and are waiting for the user to choose a
   * patient.
   */
  readonly #choosing = new TokenStore<string>(CHOICE_MS);

  constructor(init: AuthorizeEndpointInit) {
    this.#init = init;
  }

  async answer(request: FhirRequest): Promise<FhirResponse> {
    const { clients, signIn } = this.#init;
    const client = clients.find(request.query.get('client_id') ?? '');
    const problem = redirectProblem(request.query.get('redirect_uri') ?? '', client, signIn.hasProvider);
    if (problem !== undefined) return htmlPage(400, 'This app cannot be authorized', alertBox(problem));
    try {
      requireCodeFlow(request, client);
      if (!signIn.hasProvider) return await this.#askOperator(this.#propose(request, client));
      const session = await signIn.sessionOf(request);
      if (session === undefined) return await signIn.challenge(request);
      return await this.#askStaff(this.#propose(request, client, session), session);
    } catch (error) {
      if (!(error instanceof OAuthError)) throw error;
      return redirect(returnUrl(request, error.parameters));
    }
  }

  #propose(request: FhirRequest, client: RegisteredClient | undefined, session?: StaffSession): Proposal {
    const identity = session?.identity;
    const launch = this.#launchOf(request, client);
    if (launch?.user !== undefined && launch.user !== identity?.user.subject)
      throw new OAuthError('access_denied', 'this launch is for another user than the one who is signed in');
    const asked = request.query.get('scope') ?? '';
    const context = asked
      .split(/\s+/)
      .filter((scope) => CONTEXT_SCOPES.includes(scope) && (scope !== 'launch' || launch !== undefined));
    const registered = grantedScopes(asked, ['patient', 'user'], client?.scope);
    const rights = identity && rightsUnder(identity.rules, registered);
    const granted = rights?.scopes ?? registered;
    const isSignInOnly = context.includes('openid') && !/(?:^|\s)(?:patient|user|system)\//.test(asked);
    if (granted.length === 0 && !isSignInOnly)
      throw new OAuthError('invalid_scope', 'none of these scopes is allowed');
    // An unregistered app chooses its own `client_id`, so that name is kept out of the audit.
    const via = client === undefined ? { client: 'unregistered-app' } : throughClient(client, rights);
    const principal: Principal = {
      kind: 'app',
      id: `${identity?.user.id ?? 'operator'} ${via.client}`,
      user: identity?.user,
      ...via,
    };
    return {
      request,
      session,
      principal,
      launch,
      lookup: new PatientLookup(this.#init.records, request, principal),
      scopes: [...new Set([...context, ...confinedScopes(granted)])],
      appName: client?.client_name ?? client?.client_id,
      cancelUrl: returnUrl(request, { error: 'access_denied' }),
    };
  }

  /** An app without a `launch_uri` is always launched standalone, whatever it sends. */
  #launchOf({ query }: FhirRequest, client: RegisteredClient | undefined): Launch | undefined {
    const handle = query.get('launch');
    if (!handle || client?.launch_uri === undefined) return undefined;
    const launch = this.#init.launches.find(handle);
    if (launch?.clientId !== client.client_id) throw unknownLaunch();
    return launch;
  }

  async #askOperator(proposal: Proposal): Promise<FhirResponse> {
    const { request } = proposal;
    const { owner, signIn, records } = this.#init;
    const form = postedForm(request);
    const isApproved =
      this.#choosing.take(form.get('approval') ?? '') === request.query.toString() ||
      request.access === owner ||
      signIn.isServerToken(form.get('token'));
    if (!isApproved) {
      const page = { ...proposal, fields: TOKEN_FIELD };
      return form.has('token')
        ? approvalPage({ ...page, problem: 'The token is incorrect.' }, 403)
        : approvalPage(page);
    }
    const launched = await launchedPatient(proposal);
    if (launched !== undefined || !needsPatient(proposal)) return await this.#approve(proposal, launched);
    const fields = hiddenField('approval', this.#choosing.issue(request.query.toString()));
    const patients = await records.patients(request);
    if (patients === undefined) return await this.#findPatient(proposal, { ...proposal, fields });
    if (patients.length === 0) throw new OAuthError('access_denied', 'this account has no patient');
    const chosen = patients.length > 1 ? patients.find(({ id }) => id === form.get('patient')) : patients[0];
    if (chosen !== undefined) return await this.#approve(proposal, chosen);
    return approvalPage({ ...proposal, patients, fields });
  }

  async #askStaff(proposal: Proposal, session: StaffSession): Promise<FhirResponse> {
    const { request } = proposal;
    const page = { ...proposal, fields: csrfField(session), header: sessionHeader(request, session) };
    const launched = await launchedPatient(proposal);
    if (launched !== undefined || !needsPatient(proposal))
      return request.method === 'POST'
        ? await this.#approve(proposal, launched)
        : approvalPage({ ...page, patients: launched && [launched] });
    return await this.#findPatient(proposal, page);
  }

  /** Staff must search for a patient, because listing all patients would disclose each of them. */
  async #findPatient(proposal: Proposal, page: ApprovalPageInit): Promise<FhirResponse> {
    const { request, lookup } = proposal;
    const form = postedForm(request);
    const chosen = await lookup.byId(form.get('patient') ?? '');
    if (chosen !== undefined) return await this.#approve(proposal, chosen);
    const search = form.get('search') ?? '';
    try {
      const patients = await lookup.byNumberOrName(search);
      const miss = lookup.isIncomplete
        ? 'No match was found, but some records could not be searched.'
        : 'No match was found among your patients.';
      const isMiss = (form.has('search') || form.has('patient')) && patients.length === 0;
      return approvalPage({
        ...page,
        search,
        patients,
        problem: isMiss ? miss : undefined,
      });
    } catch (error) {
      if (!(error instanceof FhirError)) throw error;
      return approvalPage({ ...page, search, patients: [], problem: error.message }, error.status);
    }
  }

  async #approve(proposal: Proposal, patient: PatientChoice | undefined): Promise<FhirResponse> {
    const { request, scopes, session, principal, launch } = proposal;
    const { launches, approvals, tokens } = this.#init;
    const { query } = request;
    const claims = await this.#identityClaims(proposal);
    if (launch !== undefined && launches.take(query.get('launch') ?? '') === undefined) throw unknownLaunch();
    const context = { ...launch?.context, patient: patient?.id };
    const code = tokens.codes.issue({
      approval: approvals.add(
        { clientId: query.get('client_id') ?? '', scopes, context, claims, session },
        principal,
      ),
      redirectUri: query.get('redirect_uri') ?? '',
      challenge: query.get('code_challenge') ?? '',
      nonce: query.get('nonce') ?? undefined,
    });
    return redirect(returnUrl(request, { code }));
  }

  async #identityClaims({
    request,
    scopes,
    principal: { user },
  }: Proposal): Promise<IdentityClaims | undefined> {
    if (!scopes.includes('openid')) return undefined;
    const person = user
      ? { resourceType: 'Practitioner', id: user.id }
      : await this.#init.records.holder(request);
    if (person === undefined) return undefined;
    const iss = request.publicBase;
    const isUserAsked = scopes.some(isIdentityScope);
    return {
      iss,
      sub: person.id,
      fhirUser: isUserAsked ? `${iss}/${person.resourceType}/${person.id}` : undefined,
    };
  }
}

/**
 * The patient that the EHR named.
 * @throws OAuthError unless the user may see the patient and the encounter belongs to that patient
 */
async function launchedPatient({ launch, lookup }: Proposal): Promise<PatientChoice | undefined> {
  const { patient: id, encounter } = launch?.context ?? {};
  if (id === undefined) return undefined;
  const patient = await lookup.byId(id);
  if (patient === undefined)
    throw new OAuthError('access_denied', 'the patient is unknown or not in your care');
  if (encounter !== undefined && !(await lookup.hasEncounter(patient.id, encounter)))
    throw new OAuthError('invalid_request', 'the patient has no such encounter');
  return patient;
}

const needsPatient = ({ scopes }: Proposal): boolean =>
  scopes.includes('launch/patient') || scopes.some(isPatientScope);

const unknownLaunch = (): OAuthError =>
  new OAuthError(
    'invalid_request',
    'the launch has expired, was used, or is for another app: open the app again',
  );

const returnUrl = ({ query }: FhirRequest, parameters: Record<string, string>): string =>
  withParameters(query.get('redirect_uri') ?? '', { ...parameters, state: query.get('state') ?? '' });

/**
 * Checks the redirect URI. An unregistered app may redirect only to this machine, where no other site can
 * intercept the code, and staff cannot approve it.
 */
function redirectProblem(
  address: string,
  client: RegisteredClient | undefined,
  hasProvider: boolean,
): string | undefined {
  if (client !== undefined)
    return client.redirect_uris?.includes(address)
      ? undefined
      : 'This app is registered with another redirect_uri.';
  if (hasProvider) return 'This app is not registered. Ask your IT service desk to add it.';
  return /^https?:/.test(address) && isLoopbackUrl(address)
    ? undefined
    : 'An app that is not registered must run on this machine, and this one does not.';
}

function requireCodeFlow({ query, base }: FhirRequest, client: RegisteredClient | undefined): void {
  // SMART 1 apps have no PKCE. A confidential one still has to authenticate to redeem its code.
  const isBound = query.get('code_challenge')
    ? query.get('code_challenge_method') === 'S256'
    : client !== undefined && RegisteredClients.isConfidential(client);
  if (query.get('response_type') !== 'code' || !isBound)
    throw new OAuthError('invalid_request', 'needs response_type=code and PKCE with S256');
  if ((query.get('aud') ?? base).replace(/(?<!\/)\/+$/, '') !== base)
    throw new OAuthError('invalid_request', 'aud must be the base URL of this server');
}
