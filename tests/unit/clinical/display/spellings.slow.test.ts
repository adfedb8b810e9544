/** FHIR has several spellings of one record. The emergency view and the latest values must not depend on them. */
import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import {
  createRecordContext,
  emergencyViewLines,
  ENGLISH_DISPLAY_MESSAGES,
  latestValueLines,
} from '#client/clinical';
import { byTier } from '../../../tier.ts';
import { SAMPLE_NOW } from './sample-resources.ts';

const FIXTURES = new URL('../../../fixtures/reading/', import.meta.url);
const keyOf = ({ resourceType, id }) => `${resourceType}/${id}`;

/** The reading cases whose resources have distinct ids, and no versions or contained resources of their own. */
const CASES = readdirSync(FIXTURES)
  .filter((name) => name.endsWith('.jsonl'))
  .flatMap((name) => readFileSync(new URL(name, FIXTURES), 'utf8').trim().split('\n'))
  .filter((line) => !/"(meta|fullUrl|contained|Bundle)"/.test(line))
  .map((line) => JSON.parse(line))
  .filter(
    ({ record }) =>
      record.every((one) => one?.resourceType) && new Set(record.map(keyOf)).size === record.length,
  );

const withReferences = (value, rewrite: (reference: string) => string | undefined) =>
  JSON.parse(JSON.stringify(value), (name, one) =>
    name === 'reference' && typeof one === 'string' ? (rewrite(one) ?? one) : one,
  );
const uses = (holder, target): boolean => JSON.stringify(holder).includes(`"reference":"${keyOf(target)}"`);
const isLinked = (record): boolean => record.some((one) => uses(record, one));
const REPORT = { resourceType: 'DiagnosticReport', status: 'final', code: { text: 'Report' } };

/** Each returns two spellings of a record, or false if it does not apply. */
const SPELLINGS = {
  'entries in reverse order': (record) => isLinked(record) && [record, record.toReversed()],
  'references with versions': (record) => {
    const versioned = withReferences(record, (text) =>
      record.map(keyOf).includes(text) ? `${text}/_history/1` : undefined,
    );
    return isLinked(record) && [record, versioned.map((one) => ({ ...one, meta: { versionId: '1' } }))];
  },
  'references as URNs': (record) => {
    const ids = new Map(
      record.map((one, i) => [keyOf(one), `0a1b2c3d-0000-4000-8000-${String(i).padStart(12, '0')}`]),
    );
    const named = withReferences(record, (text) =>
      ids.has(text) ? `urn:uuid:${String(ids.get(text))}` : undefined,
    );
    return isLinked(record) && [record, named.map((one) => ({ ...one, id: one.id && ids.get(keyOf(one)) }))];
  },
  'results inside a report': (record) => {
    const isResult = (one) =>
      one.resourceType === 'Observation' && one.status === 'final' && !uses(record, one);
    const results = record.filter(isResult).map((one, i) => ({ ...one, id: `r${i}` }));
    const others = record.filter((one) => !isResult(one));
    const reportOf = (prefix: string) => ({
      ...REPORT,
      result: results.map(({ id }) => ({ reference: prefix + id })),
    });
    return (
      results.length > 0 && [
        [...others, reportOf('Observation/'), ...results],
        [...others, { ...reportOf('#'), contained: results }],
      ]
    );
  },
};

function linesOf(record, views): string[] {
  const context = createRecordContext(record, { nowMs: Date.parse(SAMPLE_NOW), isOneSource: true });
  return views.flatMap((view) => view(context, ENGLISH_DISPLAY_MESSAGES)).toSorted();
}

it.each(Object.keys(SPELLINGS))('shows the same with %s', (spelling) => {
  const pairs = CASES.map(({ shows, record }) => ({ shows, pair: SPELLINGS[spelling](record) })).filter(
    ({ pair }) => pair,
  );
  expect(pairs.length).toBeGreaterThan(20);
  const views =
    spelling === 'results inside a report' ? [emergencyViewLines] : [emergencyViewLines, latestValueLines];
  for (const { shows, pair } of pairs.slice(
    0,
    byTier(spelling === 'results inside a report' ? Infinity : 20, Infinity),
  ))
    expect.soft(linesOf(pair[1], views), shows).toEqual(linesOf(pair[0], views));
});
