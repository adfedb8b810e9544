import { isLoopback } from '#client/sdk';
import { isObject, objectsOf, textOf, type JsonObject, type Resource } from '#client/clinical';
import { parseDateSpan } from '../search/element-values.ts';
import { fhirError } from '../fhir-error.ts';
import { isSupportedType } from '../search/parameters.ts';
import { parseFhirSearch, splitUrl, type FhirSearchQuery } from '../search/query-parser.ts';

/** The only topic: a resource in a record was created or updated. */
export const SUBSCRIPTION_TOPIC = 'urn:phr-mesh:topic:record-changed';
const GUIDE = 'http://hl7.org/fhir/uv/subscriptions-backport/StructureDefinition';
const CONTENTS = ['empty', 'id-only', 'full-resource'] as const;
const FILTERS_MAX = 16;
const HEADERS_MAX = 8;
/** The headers that a receiver may request, in order to authenticate the sender. */
const HEADER = /^(authorization|x-[a-z0-9-]{1,64}): ?([\x21-\x7e][\x20-\x7e]{0,2047})$/i;

/** A subscription's filters and delivery settings. */
export interface SubscriptionSettings {
  readonly endpoint: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly content: (typeof CONTENTS)[number];
  /** A change must match any one filter; an empty list matches everything. */
  readonly filters: readonly FhirSearchQuery[];
}

const refuse = (expression: string, diagnostics: string): never => {
  throw fhirError(422, 'value', diagnostics, `Subscription.${expression}`);
};

/**
 * Parses an R4 Subscription as defined by https://hl7.org/fhir/uv/subscriptions-backport.
 *
 * @param origins the origins to which notifications may be sent, in addition to this machine
 * @throws FhirError 422 that names the element
 */
export function parseSubscription(resource: Resource, origins: readonly string[]): SubscriptionSettings {
  const channel = isObject(resource['channel']) ? resource['channel'] : {};
  if (resource['criteria'] !== SUBSCRIPTION_TOPIC)
    refuse('criteria', `criteria must be ${SUBSCRIPTION_TOPIC}`);
  if (channel['type'] !== 'rest-hook') refuse('channel.type', 'the channel type must be rest-hook');
  const content = extensionsOf(channel['_payload'], 'backport-payload-content')[0] ?? 'id-only';
  const criteria = extensionsOf(resource['_criteria'], 'backport-filter-criteria');
  if (criteria.length > FILTERS_MAX)
    refuse('criteria', `a subscription can have at most ${FILTERS_MAX} filters`);
  return {
    endpoint: endpointOf(textOf(channel['endpoint']) ?? '', origins),
    headers: headersOf(channel['header']),
    content:
      CONTENTS.find((one) => one === content) ??
      refuse('channel.payload', `the payload content must be one of ${CONTENTS.join(', ')}`),
    filters: criteria.map(filterIn),
  };
}

/** The end time that a Subscription requests, if any. @throws FhirError 422 */
export function requestedEndMs(resource: Resource): number {
  const end = textOf(resource['end']);
  if (end === undefined) return Number.POSITIVE_INFINITY;
  return parseDateSpan(end)?.fromMs ?? refuse('end', 'end must be a valid instant');
}

const extensionsOf = (element: unknown, name: string): string[] =>
  objectsOf(isObject(element) ? element['extension'] : undefined)
    .filter(({ url }) => url === `${GUIDE}/${name}`)
    .flatMap((one: JsonObject) => textOf(one['valueString']) ?? textOf(one['valueCode']) ?? []);

/**
 * Checks the endpoint, so that callers cannot make this process contact hosts that the hospital has not
 * allowed.
 */
function endpointOf(text: string, origins: readonly string[]): string {
  const url = URL.parse(text);
  const isWeb = url !== null && /^https?:$/.test(url.protocol) && url.username === '' && url.password === '';
  if (!isWeb || !(isLoopback(url) || origins.includes(url.origin)))
    return refuse(
      'channel.endpoint',
      'the endpoint must be an HTTP or HTTPS URL without credentials, on this machine or at an origin listed in --notify',
    );
  return url.href;
}

function headersOf(value: unknown): Record<string, string> {
  const lines = [value ?? []].flat();
  if (lines.length > HEADERS_MAX)
    refuse('channel.header', `a subscription can have at most ${HEADERS_MAX} headers`);
  return Object.fromEntries(
    lines.map((line) => {
      const [, name = '', text = ''] = HEADER.exec(textOf(line) ?? '') ?? [];
      return name === ''
        ? refuse('channel.header', 'each header must have the form "Authorization: value" or "X-Name: value"')
        : [name, text];
    }),
  );
}

function filterIn(criterion: string): FhirSearchQuery {
  const [type, query] = splitUrl(criterion);
  if (!isSupportedType(type))
    refuse('criteria', 'a filter must be a search, such as Observation?category=laboratory');
  const filter = parseFhirSearch(type, new URLSearchParams(query), false);
  return filter.ignored.length === 0 ? filter : refuse('criteria', 'a parameter of a filter has no value');
}
