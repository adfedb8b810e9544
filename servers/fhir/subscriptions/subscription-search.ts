import type { Resource } from '#client/clinical';
import { searchset } from '../handlers/response-bundles.ts';
import type { FhirResponse } from '../request-response.ts';
import { createMatcher, matchesAnyValue, splitEscaped } from '../search/matchers.ts';
import type { SearchParameter } from '../search/parameters.ts';

export const SUBSCRIPTION_PARAMETERS: readonly SearchParameter[] = [
  { name: '_id', kind: 'token', paths: ['id'] },
  { name: 'criteria', kind: 'string', paths: ['criteria'] },
  { name: 'payload', kind: 'token', paths: ['channel.payload'] },
  { name: 'status', kind: 'token', paths: ['status'] },
  { name: 'type', kind: 'token', paths: ['channel.type'] },
  { name: 'url', kind: 'uri', paths: ['channel.endpoint'] },
];
/** Parameters that need no warning. All subscriptions fit on one page. */
const HARMLESS = new Set(['_count', '_format', '_pretty', '_total']);

export function searchSubscriptions(
  all: readonly { fullUrl: string; resource: Resource }[],
  query: URLSearchParams,
): FhirResponse {
  let matches = all;
  const ignored: string[] = [];
  for (const [name, text] of query) {
    const parameter = SUBSCRIPTION_PARAMETERS.find((one) => one.name === name);
    if (parameter !== undefined && text !== '') {
      const tests = splitEscaped(text, ',').map((value) => createMatcher(parameter, undefined, value));
      matches = matches.filter(({ resource }) =>
        tests.some((test) => matchesAnyValue(resource, parameter, test)),
      );
    } else if (!HARMLESS.has(name)) ignored.push(name);
  }
  return searchset(matches, ignored);
}
