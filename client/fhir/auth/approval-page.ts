import { escapeMarkup } from '#client/clinical';
import type { FhirResponse } from '../request-response.ts';

/** What the page asks for; whatever stands in the address comes back with the form. */
export interface ApprovalPageInit {
  readonly appName: string;
  /** Where its code goes. */
  readonly destination: string;
  readonly scopes: readonly string[];
  /** The server's token is asked for until it was given; then this stands for it. */
  readonly approval?: string;
  readonly patients?: readonly { readonly id: string; readonly name: string }[];
  readonly isWrong?: boolean;
}

/** No script, no frame around it, nothing from elsewhere; the address that led here is told to nobody. */
export const APPROVAL_PAGE_HEADERS = {
  'content-security-policy': "default-src 'none'; base-uri 'none'; frame-ancestors 'none'",
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
};

const renderPage = (title: string, body: string): string => `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>${escapeMarkup(title)}</title>
<h1>${escapeMarkup(title)}</h1>
${body}
</html>
`;

const htmlResponse = (status: number, title: string, body: string): FhirResponse => ({
  status,
  headers: APPROVAL_PAGE_HEADERS,
  text: { mediaType: 'text/html; charset=utf-8', content: renderPage(title, body) },
});

export const authorizationErrorPage = (why: string): FhirResponse =>
  htmlResponse(400, 'This app cannot be let in', `<p>${escapeMarkup(why)}</p>`);

/** Where the person at this machine decides about an app. */
export function approvalPage(asked: ApprovalPageInit): FhirResponse {
  const { appName, destination, scopes, approval, patients = [], isWrong = false } = asked;
  const options = patients.map(
    ({ id, name }) => `<option value="${escapeMarkup(id)}">${escapeMarkup(name)}</option>`,
  );
  const fields =
    approval === undefined
      ? `<p><label>Token of this FHIR server<br>
<input type="password" name="token" autocomplete="current-password" required autofocus></label></p>`
      : `<input type="hidden" name="approval" value="${escapeMarkup(approval)}">
<p><label>Patient<br><select name="patient" required>${options.join('')}</select></label></p>`;
  return htmlResponse(
    isWrong ? 403 : 200,
    `Let ${appName} in?`,
    `${isWrong ? '<p role="alert">This is not the token.</p>' : ''}
<p>It runs at ${escapeMarkup(destination)} and asks for:</p>
<ul>${scopes.map((scope) => `<li><code>${escapeMarkup(scope)}</code></li>`).join('')}</ul>
<form method="post">
${fields}
<p><button>Let it in</button></p>
</form>`,
  );
}
