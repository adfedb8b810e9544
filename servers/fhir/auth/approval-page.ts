/**
 * The page on which a user approves or denies an app. Its forms post back to the authorization request's URL.
 */
import { escapeMarkup } from '#client/clinical';
import type { FhirResponse } from '../request-response.ts';
import { alertBox, hiddenField, htmlPage, link } from './html-page.ts';
import type { PatientChoice } from './patient-lookup.ts';
import { isIdentityScope, parseScope } from './scopes.ts';

const VERBS: Readonly<Record<string, string>> = {
  c: 'add',
  r: 'read',
  u: 'change',
  d: 'delete',
  s: 'search',
};

export interface ApprovalPageInit {
  /** Undefined for an app that is not registered. */
  readonly appName: string | undefined;
  /** The URL that redirects to the app with a refusal. */
  readonly cancelUrl: string;
  readonly scopes: readonly string[];
  /** The inputs that authenticate the form. */
  readonly fields: string;
  readonly header?: string;
  /** The patients to choose from. The app cannot be approved while this list is empty. */
  readonly patients?: readonly PatientChoice[] | undefined;
  /** The text of the patient search, if there is one. */
  readonly search?: string | undefined;
  readonly problem?: string | undefined;
}

export function approvalPage(init: ApprovalPageInit, status = 200): FhirResponse {
  const { appName, cancelUrl, scopes, fields, header, patients, search, problem } = init;
  const cancel = link(cancelUrl, 'Cancel');
  const { protocol, host } = new URL(cancelUrl);
  const place = escapeMarkup(/^https?:$/.test(protocol) ? `at ${host}` : `on this device (${protocol})`);
  const parts = [
    `<p>${appName === undefined ? 'This app is not registered. ' : ''}It runs ${place} and will be able to:</p>`,
    scopeList(scopes),
    `<p>Its access lasts up to ${durationOf(scopes)}.</p>`,
    search === undefined ? '' : searchForm(fields, search),
    problem === undefined ? '' : alertBox(problem),
    patients?.length === 0
      ? `<p>${cancel}</p>`
      : `<form method="post">${fields}${patientField(patients ?? [], search !== undefined)}<p><button>Let it in</button>${cancel}</p></form>`,
  ];
  return htmlPage(status, `Let ${appName ?? 'this app'} in?`, parts.join('\n'), header);
}

export function scopeList(scopes: readonly string[]): string {
  const items = scopes.flatMap((text) => {
    if (text === 'openid' || isIdentityScope(text)) return 'know who you are';
    if (text.startsWith('launch')) return 'know which patient you are working with';
    const scope = parseScope(text);
    if (scope === undefined) return [];
    const verbs = new Intl.ListFormat('en-GB').format(scope.letters.map((letter) => VERBS[letter] ?? ''));
    const kind = [scope.category?.split('|').at(-1), scope.type === '*' ? 'all' : scope.type]
      .filter(Boolean)
      .join(' ');
    const whose = scope.level === 'patient' ? 'one patient' : 'all your patients';
    return `${verbs} ${escapeMarkup(kind)} records of ${whose} <code>${escapeMarkup(text)}</code>`;
  });
  return `<ul>${[...new Set(items)].map((item) => `<li>${item}</li>`).join('')}</ul>`;
}

function durationOf(scopes: readonly string[]): string {
  if (scopes.includes('offline_access')) return '30 days, even when you are not using it';
  return scopes.includes('online_access') ? '12 hours' : 'one hour';
}

const searchForm = (fields: string, search: string): string => `<form method="post">${fields}
<p><label>Patient’s number or name<br><input name="search" value="${escapeMarkup(search)}" maxlength="128" autocomplete="off" required></label>
<button>Search</button></p></form>`;

function patientField(patients: readonly PatientChoice[], isSearch: boolean): string {
  const [first, second] = patients;
  if (first === undefined) return '';
  if (second === undefined)
    return `${hiddenField('patient', first.id)}<p>Patient: <strong>${escapeMarkup(first.name)}</strong></p>`;
  const options = patients.map(
    ({ id, name }) => `<option value="${escapeMarkup(id)}">${escapeMarkup(name)}</option>`,
  );
  // Search results often share a name, so no patient is preselected.
  if (isSearch) options.unshift(`<option value="">Choose one of ${patients.length} matches</option>`);
  return `<p><label>Patient<br><select name="patient" required>${options.join('')}</select></label></p>`;
}
