/** The data that the queue shows, and its HTML. Senders write most of this text, so all of it is escaped. */
import { escapeMarkup } from '#client/clinical';
import type { StaffVisit } from '#servers/fhir';
import type { HoldReason } from './hold.ts';
import type { InboxCounts } from './inbox.ts';

export interface PersonSummary {
  readonly name: string;
  readonly details: string;
}

export interface HeldMessage {
  readonly id: number;
  readonly received: string;
  readonly isUrgent: boolean;
  readonly reason: HoldReason;
  readonly explanation: string;
  readonly title: string;
  readonly controlId: string;
  readonly patient: PersonSummary;
}

export interface HeldList extends InboxCounts {
  readonly parkDays: number;
  readonly messages: readonly HeldMessage[];
  /** The offset of the next page. */
  readonly next: number | null;
}

export interface HeldDetail extends HeldMessage {
  readonly results: readonly string[];
  readonly segments: readonly string[];
  readonly canBeFiled: boolean;
  /** Patients in care who have the number, or the given name and date of birth; null if they could not be looked up. */
  readonly candidates: readonly (PersonSummary & { readonly id: string })[] | null;
}

const OVERRULE_LABELS: Partial<Record<HoldReason, string>> = {
  'order-unclear': 'The sender has confirmed that this is the current result',
  'text-unclear': 'The sender has confirmed that this text replaces the whole earlier report',
  'isolate-unclear': 'File these susceptibilities without an organism',
  'not-from-patient': 'The laboratory has confirmed that these are the patient’s own results',
  'specimen-rejected': 'File these values with a note that the specimen was rejected',
  'death-contradicted': 'I have confirmed that the patient is alive',
};

export const mayOverrule = (reason: string): boolean => Object.hasOwn(OVERRULE_LABELS, reason);

const link = (address: string, text: string): string =>
  `<a href="${escapeMarkup(address)}">${escapeMarkup(text)}</a>`;
const backLink = ({ url }: StaffVisit): string => `<p>${link(url, 'Back to held messages')}</p>`;
const person = ({ name, details }: PersonSummary): string =>
  `<strong><bdi>${escapeMarkup(name)}</bdi></strong>, ${escapeMarkup(details)}`;
const time = (iso: string): string => `${iso.slice(0, 16).replace('T', ' ')} UTC`;
const checkbox = (name: string, label: string, value = 'true'): string =>
  `<p><label><input type="checkbox" name="${name}" value="${value}" required> ${label}</label></p>`;

export const noticeHtml = (text: string, isDone: boolean, visit: StaffVisit): string =>
  `<p role="${isDone ? 'status' : 'alert'}">${escapeMarkup(text)}</p>${backLink(visit)}`;

/** @param number the patient number that was searched for, if any */
export function listHtml(list: HeldList, number: string, visit: StaffVisit): string {
  const { messages, held, queued, urgent, parked, parkDays, next } = list;
  const { url, csrfField } = visit;
  const rows = messages.map(
    (one) => `<tr>
<td>${one.isUrgent ? '<mark><strong>Urgent</strong></mark> ' : ''}${link(`${url}/${one.id}`, `${one.id}: ${one.title}`)}<br>${time(one.received)}</td>
<td>${person(one.patient)}<br>${one.reason === 'parked' ? 'Parked' : 'Held'} because ${escapeMarkup(one.explanation)}.</td></tr>`,
  );
  const table =
    rows.length === 0 ? '' : `<table><tr><th>Message</th><th>Patient</th></tr>${rows.join('')}</table>`;
  const value = `value="${escapeMarkup(number)}"`;
  const search = `<form method="post">${csrfField}<p><label>Patient number<br><input name="number" ${value} autocomplete="off" required></label></p><button>Find messages</button></form>`;
  if (number !== '') {
    const more = `<form method="post">${csrfField}<input type="hidden" name="number" ${value}><input type="hidden" name="offset" value="${next}"><p><button>Next page</button></p></form>`;
    return `${backLink(visit)}${search}${table || '<p role="status">No held or parked message has this number.</p>'}${next === null ? '' : more}`;
  }
  const summary =
    held === 0
      ? 'No messages are held.'
      : `${held === 1 ? '1 message is' : `${held} messages are`} held. A message is filed automatically once the reason for holding it is gone.`;
  return `${urgent === 0 ? '' : `<p role="alert">Messages with an urgent result that is on no worklist: ${urgent}</p>`}
<p>${summary}</p>${queued === 0 ? '' : `<p>New messages that are still being filed: ${queued}</p>`}
${table}${next === null ? '' : `<p>${link(`${url}?offset=${next}`, 'Next page')}</p>`}
<h2>Parked messages</h2>
<p>Messages about people who are not in your care: ${parked}. Each is filed if its patient enters care within ${parkDays === 1 ? 'a day' : `${parkDays} days`}, and deleted otherwise.</p>
${search}`;
}

export function detailHtml(detail: HeldDetail, visit: StaffVisit, wasRefused: boolean): string {
  const { candidates, results, segments } = detail;
  const form = (fields: string, button: string): string =>
    `<form method="post">${visit.csrfField}${fields}<button>${button}</button></form>`;
  // Overruling one conflict can reveal another, and the next attempt must confirm both.
  const conflicts = [detail.reason, ...(visit.form?.getAll('overrule') ?? [])];
  const overrule = Object.entries(OVERRULE_LABELS)
    .map(([reason, label]) => (conflicts.includes(reason) ? checkbox('overrule', label, reason) : ''))
    .join('');
  const choices = (candidates ?? []).map(
    (one) =>
      `<p><label><input type="radio" name="patient" value="${escapeMarkup(one.id)}" required> ${person(one)}</label></p>`,
  );
  const nobody =
    candidates === null
      ? 'Patients could not be looked up.'
      : 'No matching patient was found in your care. Admit the patient by card or referral, then reload this page.';
  const byAccount =
    '<p><label>Account number<br><input name="patient" size="40" autocomplete="off" required></label></p>';
  const filing = `<h2>File it in a record</h2>
<p>Check the patient’s identity first. If the record has no patient number from this system, filing adds this one, and other messages with that number follow. So do others with the same new family name. An ADT message also updates the patient’s details.</p>
${choices.length === 0 ? `<p>${nobody}</p>` : form(choices.join('') + overrule, 'File for this patient')}
<br><details><summary>Enter an account number instead</summary>${form(byAccount + overrule, 'File for this account')}</details>`;
  const advice = `<h2>What to do</h2>
<p>Read the original, and tell the care team what is missing from the record. Ask the sender to correct the message and send it again. Then discard this one.</p>`;
  const warning = detail.canBeFiled
    ? 'This message has an urgent result that is on no worklist. Phone the care team now.'
    : 'This message may have an urgent result, and is on no worklist. Read it now, and phone the care team if it has.';
  const discarding =
    detail.reason === 'partly-read'
      ? 'Remove this message from the queue. What was filed stays in the record.'
      : 'Delete this message without filing it. The sender is not told.';
  return `${backLink(visit)}
${detail.isUrgent ? `<p role="alert">${warning}</p>` : ''}
<p role="${wasRefused ? 'alert' : 'status'}">The message is ${wasRefused ? 'still ' : ''}${detail.reason === 'parked' ? 'parked' : 'held'} because ${escapeMarkup(detail.explanation)}.</p>
<p>${person(detail.patient)}<br>${escapeMarkup(detail.title)}, received ${time(detail.received)}${detail.controlId && `, control id ${escapeMarkup(detail.controlId)}`}</p>
${results.length === 0 ? '' : `<ul>${results.map((line) => `<li>${escapeMarkup(line)}</li>`).join('')}</ul>`}
<details${detail.canBeFiled ? '' : ' open'}><summary>Show the original</summary><pre tabindex="0">${segments.map((line) => escapeMarkup(line)).join('\n')}</pre></details>
${detail.canBeFiled ? filing : advice}
<h2>Discard it</h2>
${form(checkbox('discard', discarding), 'Discard message')}`;
}
