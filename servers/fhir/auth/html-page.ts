/** The layout shared by all HTML pages of the FHIR server. */
import { escapeMarkup } from '#client/clinical';
import type { FhirResponse } from '../request-response.ts';
import { sha256 } from './oauth-messages.ts';

const STYLE = `
body { font: 1rem/1.5 system-ui, sans-serif; color: #1b2430; max-width: 60rem; margin: 0 auto; padding: 1rem; overflow-wrap: break-word }
header { display: flex; flex-wrap: wrap; gap: .5rem 1rem; align-items: center; padding-bottom: 1rem; border-bottom: 1px solid #ccd3db }
header > :first-child { margin-right: auto; font-weight: 600 }
h1 { font-size: 1.6rem; line-height: 1.25 }
h2 { font-size: 1.2rem; margin-top: 2rem }
a { color: #0b5cad }
code { font-size: .85em; color: #4a5665; overflow-wrap: anywhere }
pre, table { overflow-x: auto }
table { display: block; border-collapse: collapse }
th, td { padding: .5rem 1rem .5rem 0; border-bottom: 1px solid #ccd3db; text-align: start; vertical-align: baseline }
input, select, button { font: inherit; padding: .5rem .75rem; max-width: 100%; box-sizing: border-box; border: 1px solid #6b7785; border-radius: .375rem }
button { background: #0b5cad; border-color: #0b5cad; color: #fff; cursor: pointer }
header button, td button { background: none; color: #0b5cad }
button + a { margin-left: 1rem }
[role=alert], [role=status] { padding: .75rem 1rem; border-left: .25rem solid #0b5cad; background: #eef4fb }
[role=alert] { border-color: #b3261e; background: #fcefee }
`;

/** No scripts, no framing, no outside resources and no referrer. */
const PAGE_HEADERS = {
  'content-security-policy': `default-src 'none'; style-src 'sha256-${sha256(STYLE).toString('base64')}'; base-uri 'none'; frame-ancestors 'none'`,
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
};

export const TOKEN_FIELD = `<p><label>Token of this FHIR server<br>
<input type="password" name="token" autocomplete="current-password" required autofocus></label></p>`;

/** `body` and `header` are HTML. */
export function htmlPage(status: number, title: string, body: string, header = ''): FhirResponse {
  const content = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>${escapeMarkup(title)}</title>
<style>${STYLE}</style>
${header}
<main>
<h1>${escapeMarkup(title)}</h1>
${body}
</main>
</html>
`;
  return { status, headers: PAGE_HEADERS, text: { mediaType: 'text/html; charset=utf-8', content } };
}

export const alertBox = (text: string): string => `<p role="alert">${escapeMarkup(text)}</p>`;

export const link = (address: string, text: string): string =>
  `<a href="${escapeMarkup(address)}">${escapeMarkup(text)}</a>`;

export const hiddenField = (name: string, value: string): string =>
  `<input type="hidden" name="${name}" value="${escapeMarkup(value)}">`;

export const redirect = (location: string): FhirResponse => ({
  status: 303,
  headers: { ...PAGE_HEADERS, location },
});
