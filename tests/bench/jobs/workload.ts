/** Synthetic records whose sizes, categories and keywords follow the Synthea bundles of the tests. */
import { hash } from 'node:crypto';
import type { UploadRecord } from 'phr-mesh';

/** The records of one visit: category, resource type, number of keywords and bytes. */
const VISIT = [
  ['encounter', 'Encounter', 11, 640],
  ['vital-signs', 'Observation', 20, 800],
  ['vital-signs', 'Observation', 20, 800],
  ['vital-signs', 'Observation', 20, 800],
  ['vital-signs', 'Observation', 20, 800],
  ['laboratory', 'Observation', 12, 870],
  ['immunization', 'Immunization', 9, 470],
  ['condition', 'Condition', 9, 760],
  ['administrative', 'Claim', 14, 1500],
  ['administrative', 'ExplanationOfBenefit', 18, 2600],
] as const;
const MONTHS_MAX = 480;

export const CATEGORIES = [...new Set(VISIT.map(([category]) => category))];

export interface Sizes {
  readonly writes: number;
  readonly records: number;
  readonly shared: number;
}

/**
 * Generates a patient's history up to this month, oldest first: one visit a month, or more if the records
 * would otherwise span over forty years.
 */
export function history(count: number): UploadRecord[] {
  const visits = Math.ceil(count / VISIT.length);
  const months = Math.min(visits, MONTHS_MAX);
  const now = new Date();
  return Array.from({ length: count }, (_, i) => {
    const back = months - 1 - Math.floor((Math.floor(i / VISIT.length) * months) / visits);
    const month = new Date(Date.UTC(now.getUTCFullYear(), now.getUTCMonth() - back));
    return createRecord(i, month.toISOString().slice(0, 7));
  });
}

/** The newest `count` vital signs, rounded up to whole months because a grant names months. */
export function sharedPart(records: readonly UploadRecord[], count: number) {
  const vital = records.filter(({ category }) => category === 'vital-signs');
  const months = [...new Set(vital.slice(-count).map(({ month }) => month))];
  return { months, granted: vital.filter(({ month }) => months.includes(month)) };
}

type Resources = readonly { readonly resource: Uint8Array }[];

export function assertSameRecords(opened: Resources, written: Resources): void {
  const digests = (list: Resources): string =>
    list
      .map(({ resource }) => hash('sha256', resource))
      .toSorted()
      .join();
  if (digests(opened) !== digests(written))
    throw new Error(
      `the ${opened.length} records that were opened differ from the ${written.length} written`,
    );
}

function createRecord(i: number, month: string): UploadRecord {
  const kind = i % VISIT.length;
  const [category, resourceType, words, bytes] = VISIT[kind] ?? VISIT[0];
  const isVital = category === 'vital-signs';
  const noise = hash('sha256', `record ${i}`);
  const code = `${1000 + kind * 100 + (isVital ? 0 : Number.parseInt(noise.slice(0, 2), 16) % 40)}-${kind}`;
  const value = Number.parseInt(noise.slice(2, 5), 16) % 256;
  const keywords = [
    `category:${category}`,
    `month:${month}`,
    `type:${resourceType}`,
    `author:${'ab'.repeat(32)}`,
    `loinc:${code}`,
  ];
  if (isVital)
    for (let level = 0; level < 10; level += 1) keywords.push(`range:${code}/${level}/${value >> level}`);
  // The client adds the last keyword, `*`.
  while (keywords.length < words - 1) keywords.push(`word${code}x${keywords.length}`);
  const note = { text: '' };
  const body = {
    resourceType,
    id: noise.slice(0, 32),
    status: 'final',
    code: { coding: [{ system: 'http://loinc.org', code }] },
    effectiveDateTime: `${month}-01T00:00:00Z`,
    valueQuantity: { value },
    note: [note],
  };
  for (let k = 0; JSON.stringify(body).length < bytes; k += 1)
    note.text += `urn:uuid:${hash('sha256', `${noise}${k}`).slice(0, 32)} `;
  return { resource: new TextEncoder().encode(JSON.stringify(body)), category, month, keywords };
}
