/** The queue of held messages: HTML for staff, and the same as JSON for `phr hl7`. */
import {
  at,
  displayResource,
  ENGLISH_DISPLAY_MESSAGES,
  objectsOf,
  renderDisplayLine,
  textOf,
  type JsonObject,
  type LocalCodes,
} from '#client/clinical';
import { decodeSegments, peekHeader, type PatientMessage } from '#client/clinical/hl7';
import {
  FhirError,
  type FhirRequest,
  type FhirResponse,
  type StaffPage,
  type StaffVisit,
} from '#servers/fhir';
import type { Hl7FeedInit } from './feed-init.ts';
import type { Hl7Feed } from './feed.ts';
import { HOLD_TEXTS, type HoldReason } from './hold.ts';
import { numberLabel } from './identities.ts';
import type { InboxEntry } from './inbox.ts';
import { orderContext } from './intake.ts';
import {
  detailHtml,
  listHtml,
  mayOverrule,
  noticeHtml,
  type HeldDetail,
  type HeldList,
  type HeldMessage,
  type PersonSummary,
} from './queue-views.ts';
import { originOf, rawLines } from './skim.ts';

const PAGE_SIZE = 50;
const SEGMENT_LENGTH_MAX = 2_000;
const SEGMENTS_MAX = 5_000;
const NUMBER_LENGTH_MAX = 256;
const GONE = 'This message is not in the queue. It may have been filed or discarded already.';

export class QueuePage implements StaffPage {
  readonly name = 'hl7';
  readonly title = 'Held HL7 messages';
  readonly #feed: Hl7Feed;
  readonly #init: Hl7FeedInit;

  constructor(feed: Hl7Feed, init: Hl7FeedInit) {
    this.#feed = feed;
    this.#init = init;
  }

  async answer(visit: StaffVisit): Promise<FhirResponse> {
    const { path, form, request } = visit;
    if (path === '') {
      // Searches use POST, so that patient numbers never appear in a URL.
      const number = form?.get('number')?.trim().slice(0, NUMBER_LENGTH_MAX) ?? '';
      const offset = /^\d{1,9}$/.exec(form?.get('offset') ?? request.query.get('offset') ?? '')?.[0] ?? 0;
      const list = this.#list(Number(offset), number);
      this.#log(number === '' ? 'listed' : 'searched', request);
      return wantsJson(visit) ? json(200, list) : visit.render(this.title, listHtml(list, number, visit));
    }
    const entry = /^\d{1,15}$/.test(path) ? this.#init.inbox.find(Number(path)) : undefined;
    if (entry === undefined) return this.#notice(visit, 404, GONE);
    return await (form === undefined ? this.#show(visit, entry) : this.#resolve(visit, entry, form));
  }

  /** The held messages, or the held and parked ones with a patient number. */
  #list(offset: number, number: string): HeldList {
    const { inbox, parkDays } = this.#init;
    const entries =
      number === ''
        ? inbox.held(offset, PAGE_SIZE + 1)
        : inbox.labelled(numberLabel(number), offset, PAGE_SIZE + 1);
    const messages = entries.slice(0, PAGE_SIZE).map((entry) => summaryOf(this.#feed.read(entry)));
    return {
      ...inbox.counts(),
      parkDays,
      messages,
      next: entries.length > PAGE_SIZE ? offset + PAGE_SIZE : null,
    };
  }

  async #show(visit: StaffVisit, entry: InboxEntry, refusal?: HoldReason): Promise<FhirResponse> {
    const reading = this.#feed.read(entry);
    const { bytes = new Uint8Array(), message, people } = reading;
    const canBeFiled = message !== undefined && entry.reason !== 'partly-read';
    const detail: HeldDetail = {
      ...summaryOf(reading, refusal),
      results: message === undefined ? [] : resultLines(message, this.#init.localCodes),
      segments: segmentsOf(bytes)
        .slice(0, SEGMENTS_MAX)
        .map((text) => (text.length > SEGMENT_LENGTH_MAX ? `${text.slice(0, SEGMENT_LENGTH_MAX)}…` : text)),
      canBeFiled,
      // The message must stay readable while the network is unreachable.
      candidates:
        !canBeFiled || entry.reason === 'network'
          ? null
          : await this.#candidates(people[0] ?? {}, visit.request).catch(() => null),
    };
    this.#log('viewed', visit.request, entry);
    if (wantsJson(visit)) return json(200, detail);
    return visit.render(
      `Held message ${entry.id}`,
      detailHtml(detail, visit, refusal !== undefined),
      refusal ? 409 : 200,
    );
  }

  async #resolve(visit: StaffVisit, entry: InboxEntry, form: URLSearchParams): Promise<FhirResponse> {
    const isDiscard = form.get('discard') === 'true';
    const patient = form.get('patient')?.trim() ?? '';
    if (!isDiscard && (await this.#readPatient(patient, visit.request)) === undefined)
      return this.#notice(visit, 422, 'Nothing was filed: no patient in your care has this account number.');
    // `true` stands for the conflict that the queue names. Nobody has seen any other.
    const overrule = form.getAll('overrule').flatMap((one) => (one === 'true' ? (entry.reason ?? []) : one));
    const outcome = await (isDiscard
      ? this.#feed.discard(entry.id)
      : this.#feed.fileFor(entry.id, patient, { overrule }));
    if (outcome === 'gone') return this.#notice(visit, 404, GONE);
    if (outcome !== 'filed' && outcome !== 'discarded')
      return wantsJson(visit)
        ? json(409, { text: stillHeldText(outcome, overrule) })
        : await this.#show(visit, entry, outcome);
    this.#log(outcome, visit.request, entry);
    return this.#notice(visit, 200, `Message ${entry.id} was ${outcome}.`);
  }

  /** Read with the user's own access, so that each patient who is shown gets an audit line. */
  async #candidates(sent: JsonObject, request: FhirRequest): Promise<NonNullable<HeldDetail['candidates']>> {
    const found: JsonObject[] = [];
    const { census } = this.#feed;
    for (const id of new Set([...census.holders(sent), ...census.lookalikes(sent)]))
      found.push(...objectsOf(await this.#readPatient(id, request)));
    // A looser match would disclose patients for whom the message cannot be filed anyway.
    const given = textOf([at(sent, 'name', 'given')].flat()[0])?.match(/\p{L}+/u)?.[0];
    const birthdate = textOf(sent['birthDate']);
    if (given !== undefined && birthdate?.length === 'YYYY-MM-DD'.length) {
      const matches = await this.#get(request, 'Patient', { given, birthdate });
      found.push(...objectsOf(at(matches, 'entry')).flatMap((entry) => objectsOf(entry['resource'])));
    }
    const byId = new Map(
      found.filter(({ resourceType }) => resourceType === 'Patient').map((one) => [String(one['id']), one]),
    );
    return [...byId].map(([id, patient]) => ({ id, ...personOf(patient) }));
  }

  async #readPatient(id: string, request: FhirRequest): Promise<JsonObject | undefined> {
    try {
      return /^[0-9a-f]{64}$/.test(id) ? await this.#get(request, `Patient/${id}`) : undefined;
    } catch (error) {
      if (error instanceof FhirError && error.status === 404) return undefined;
      throw error;
    }
  }

  async #get(
    request: FhirRequest,
    path: string,
    query: Record<string, string> = {},
  ): Promise<JsonObject | undefined> {
    const call = { method: 'GET', path, query: new URLSearchParams(query), body: new Uint8Array() };
    return (await this.#init.router.answer({ ...request, ...call, header: () => undefined })).resource;
  }

  #notice(visit: StaffVisit, status: number, text: string): FhirResponse {
    return wantsJson(visit)
      ? json(status, { text })
      : visit.render(this.title, noticeHtml(text, status === 200, visit), status);
  }

  #log(action: string, { access }: FhirRequest, entry?: InboxEntry): void {
    this.#init.onEvent({
      event: `hl7-${action}`,
      id: entry?.id,
      by: access.principal.user?.subject ?? 'operator',
    });
  }
}

const wantsJson = ({ request }: StaffVisit): boolean => request.header('accept') === 'application/json';

const json = (status: number, value: object): FhirResponse => ({
  status,
  text: { mediaType: 'application/json', content: JSON.stringify(value) },
});

function summaryOf(
  { entry, bytes, message, people, error }: ReturnType<Hl7Feed['read']>,
  refusal?: HoldReason,
): HeldMessage {
  const reason = refusal ?? entry.reason ?? 'delayed';
  const header = bytes && peekHeader(bytes);
  const { sender, controlId } = originOf(bytes ?? new Uint8Array());
  const type = message
    ? `${message.type} ${message.event}`
    : `${header?.at(9) ?? ''} ${header?.at(9, 2) ?? ''}`.trim();
  const faults =
    bytes === undefined ? ['it is damaged on disk'] : error ? [error.message] : (message?.problems ?? []);
  return {
    id: entry.id,
    received: new Date(entry.receivedMs).toISOString(),
    isUrgent: entry.urgent === 1,
    reason,
    explanation: `${HOLD_TEXTS[reason]}${faults.length === 0 ? '' : ` (${faults.join('; ')})`}`,
    title: `${type.slice(0, 16) || 'Unreadable message'}${sender && ` from ${message?.sender ?? sender}`}`,
    controlId,
    patient: personOf(message?.patient ?? people[0] ?? {}),
  };
}

/** The results are judged as they were at intake, so that their marks agree with the message's urgency. */
const resultLines = (message: PatientMessage, local: LocalCodes | undefined): string[] =>
  message.orders.flatMap((order) => {
    const context = orderContext(message, order, local);
    return context.resources
      .filter(({ resourceType }) => resourceType === 'Observation')
      .map((result) => renderDisplayLine(displayResource(result, context), ENGLISH_DISPLAY_MESSAGES));
  });

function segmentsOf(bytes: Uint8Array): string[] {
  try {
    return decodeSegments(bytes).map(String);
  } catch {
    return rawLines(bytes).map((line) => Buffer.from(line, 'latin1').toString());
  }
}

function personOf({ name, birthDate, gender, identifier }: JsonObject): PersonSummary {
  const given = [at(name, 'given')].flat().map(textOf).join(' ');
  const numbers = objectsOf(identifier).flatMap(({ value, use }) =>
    typeof value === 'string' ? `${use === 'old' ? 'old ' : ''}number ${value}` : [],
  );
  return {
    name:
      [textOf(at(name, 'family'))?.toUpperCase(), given].filter(Boolean).join(', ') ||
      (textOf(at(name, 'text')) ?? 'No name'),
    details: [`born ${textOf(birthDate) ?? 'on an unknown date'}`, textOf(gender), ...numbers]
      .filter(Boolean)
      .join(', '),
  };
}

function stillHeldText(reason: HoldReason, overruled: readonly string[]): string {
  const text = `The message is still held because ${HOLD_TEXTS[reason]}.`;
  const conflicts = [...overruled, reason].filter(mayOverrule).join();
  return mayOverrule(reason) ? `${text} To file it all the same, pass --confirm ${conflicts}.` : text;
}
