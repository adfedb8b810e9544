import { escapeMarkup } from '#client/clinical';
import { fhirError } from '../fhir-error.ts';
import type { FhirRequest, FhirResponse } from '../request-response.ts';
import { rightsUnder } from './access-rules.ts';
import { AccessScopes } from './access.ts';
import { scopeList } from './approval-page.ts';
import type { Approval } from './approvals.ts';
import type { AuthorizeEndpointInit } from './authorize-endpoint.ts';
import { hiddenField, htmlPage, link, redirect } from './html-page.ts';
import { bearerToken, postedForm, withParameters } from './oauth-messages.ts';
import type { StaffPage } from './staff-page.ts';
import { csrfField, sessionHeader, staffHome, type StaffSession } from './staff-sign-in.ts';

/**
 * The session for requests with a bearer token. Browsers never send one automatically, so these requests need
 * no CSRF token.
 */
const BEARER_SESSION: StaffSession = { identity: undefined, csrfToken: '' };

interface StaffPortalInit extends Omit<AuthorizeEndpointInit, 'tokens' | 'records'> {
  readonly pages: readonly StaffPage[];
}

/**
 * The pages under `<base>/staff`, where staff launch apps, revoke an app's access and open each `StaffPage`.
 */
export class StaffPortal {
  readonly #init: StaffPortalInit;

  constructor(init: StaffPortalInit) {
    this.#init = init;
  }

  async answer(request: FhirRequest): Promise<FhirResponse> {
    const { signIn, pages } = this.#init;
    const [, name, ...rest] = request.path.split('/');
    const form = request.method === 'POST' ? postedForm(request) : undefined;
    if (name === 'sign-out') return form ? await this.#signOut(request) : redirect(staffHome(request));
    const session = signIn.isServerToken(bearerToken(request))
      ? BEARER_SESSION
      : await signIn.sessionOf(request);
    if (session === undefined) return await signIn.challenge(request);
    if (name === undefined) return form ? this.#revoke(request, session) : this.#home(request, session);
    if (name === 'launch') return this.#launch(request, session);
    const page = pages.find((one) => one.name === name);
    if (page === undefined) throw fhirError(404, 'not-found', 'There is no page at this address.');
    const access = this.#accessTo(page, session);
    if (access === undefined)
      throw fhirError(403, 'forbidden', 'Your account does not have access to this page.');
    return await page.answer({
      request: { ...request, access },
      url: `${staffHome(request)}/${name}`,
      path: rest.join('/'),
      form,
      csrfField: csrfField(session),
      render: (title, body, status = 200) => htmlPage(status, title, body, sessionHeader(request, session)),
    });
  }

  #accessTo({ name }: StaffPage, { identity }: StaffSession): AccessScopes | undefined {
    if (identity === undefined) return this.#init.owner;
    const rules = identity.rules.filter(({ pages }) => pages.includes(name));
    if (rules.length === 0) return undefined;
    const { scopes, ...rights } = rightsUnder(rules, ['user/*.cruds']);
    const { user } = identity;
    const client = `staff/${name}`;
    return new AccessScopes(scopes.join(' '), undefined, {
      kind: 'app',
      id: `${user.id} ${client}`,
      user,
      client,
      ...rights,
    });
  }

  #launch({ query, publicBase }: FhirRequest, { identity }: StaffSession): FhirResponse {
    const fields = new URLSearchParams(query);
    if (identity !== undefined && !fields.has('user')) fields.set('user', identity.user.subject);
    return redirect(this.#init.launches.create(fields, publicBase).launch_url);
  }

  async #signOut(request: FhirRequest): Promise<FhirResponse> {
    const { signIn, approvals } = this.#init;
    const { browser, page } = await signIn.signOut(request);
    for (const approval of browser === undefined ? [] : approvals.list())
      if (approval.session?.browser === browser && !approval.scopes.includes('offline_access'))
        approvals.revoke(approval);
    return page;
  }

  #revoke(request: FhirRequest, session: StaffSession): FhirResponse {
    const app = postedForm(request).get('revoke');
    for (const approval of this.#approvalsOf(session))
      if (approval.clientId === app) this.#init.approvals.revoke(approval);
    return redirect(staffHome(request));
  }

  /** The holder of the server's token manages everybody's approvals. */
  #approvalsOf({ identity }: StaffSession): Approval[] {
    return this.#init.approvals
      .list()
      .filter(({ principal }) => identity === undefined || principal.user?.id === identity.user.id);
  }

  #home(request: FhirRequest, session: StaffSession): FhirResponse {
    const { clients, pages } = this.#init;
    const home = staffHome(request);
    const nameOf = (app: string): string => clients.find(app)?.client_name ?? app;
    const links = [
      ...pages
        .filter((page) => this.#accessTo(page, session))
        .map(({ name, title }) => link(`${home}/${name}`, title)),
      ...clients.all
        .filter((client) => client.launch_uri !== undefined)
        .map(({ client_id: app }) => link(withParameters(`${home}/launch`, { app }), nameOf(app))),
    ];
    const approved = [...Map.groupBy(this.#approvalsOf(session), ({ clientId }) => clientId)].map(
      ([app, all]) => `<h3>${escapeMarkup(nameOf(app))}</h3>
<p>Approved ${all.length === 1 ? 'once' : `${all.length} times`} to:</p>${scopeList(all.flatMap(({ scopes }) => scopes))}
<form method="post">${csrfField(session)}${hiddenField('revoke', app)}<button>Remove access</button></form>`,
    );
    const body = [
      links.length > 0
        ? `<ul>${links.map((one) => `<li>${one}</li>`).join('')}</ul>`
        : '<p>No apps have been set up to open from here.</p>',
      '<h2>Apps that you have let in</h2>',
      approved.join('\n') || '<p>No app has access in your name.</p>',
    ];
    return htmlPage(200, 'Apps and tools', body.join('\n'), sessionHeader(request, session));
  }
}
