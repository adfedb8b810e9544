import { toHex } from '#crypto';
import { createRecordContext, displayResource, type ResourceDisplay } from '../display/index.ts';
import { objectsOf, resourceTypeOf, textOf, type Resource } from '../resource.ts';
import { deidentify, type ResearchDates } from './deidentify.ts';
import { safeHarborFindings, type SafeHarborFinding } from './safe-harbor-check.ts';

const PSEUDONYM_BYTES = 12;
const DAYS_EARLIER_MAX = 365;

export interface ResearchReport {
  readonly written: number;
  /**
   * Counts by type of the resources that have no allowlist, or whose meaning de-identification would change.
   */
  readonly leftOut: Readonly<Record<string, number>>;
  /** Resources rejected by the independent Safe Harbor check. */
  readonly refused: readonly { readonly position: number; readonly findings: readonly SafeHarborFinding[] }[];
  /** Persons with a Patient resource in the export. */
  readonly persons: number;
  /** Size of the smallest group with the same sex and year of birth; 0 without persons. */
  readonly k: number;
  /** A plain-language explanation of k and its limits. */
  readonly statement: string;
}

const REFUSALS_MAX = 1_000;

/**
 * The time at which meanings are compared. It is later than any end date, so that reducing a date to its year
 * cannot make an ended entry appear current.
 */
const LAST_MS = 8.64e15;

/**
 * Whether the de-identified resource still means the same as the original. The meaning changes if it loses,
 * for example, a fetus as its subject, a certainty code that rules out its diagnosis, an unknown modifier or
 * a free-text result.
 */
function preservesMeaning(resource: Resource, kept: Resource): boolean {
  const [display, left] = [resource, kept].map((one) =>
    displayResource(one, createRecordContext([one], { nowMs: LAST_MS })),
  ) as [ResourceDisplay, ResourceDisplay];
  const parts = [resource, ...objectsOf(resource['component'])];
  return (
    display.isSafe &&
    display.about === null &&
    display.standing === left.standing &&
    JSON.stringify(display.labels) === JSON.stringify(left.labels) &&
    parts.every((part) => part['valueString'] === undefined)
  );
}

const uint32In = (bytes: Uint8Array): number => new DataView(bytes.buffer, bytes.byteOffset, 4).getUint32(0);

/** The explanation that accompanies a k-anonymity figure. */
export function kAnonymityStatement(k: number, persons: number): string {
  const limits =
    'Diagnoses, values, rare codes and outside knowledge are not counted, so a person may be recognised all the same. ' +
    'This is a check of fields, not an expert determination (45 CFR 164.514(b)(1)).';
  if (persons === 0) return `No Patient resources, so no k was computed. ${limits}`;
  if (k === 1)
    return `At least one of ${persons} persons is alone with her or his sex and year of birth in this export (k = 1). ${limits}`;
  return `Each of ${persons} persons shares sex and year of birth with at least ${k - 1} others in this export (k = ${k}). ${limits}`;
}

function smallestGroup(people: readonly Resource[]): number {
  const groups = new Map<string, number>();
  for (const person of people) {
    const group = `${textOf(person['gender']) ?? '?'}/${textOf(person['birthDate']) ?? '?'}`;
    groups.set(group, (groups.get(group) ?? 0) + 1);
  }
  return people.length === 0 ? 0 : Math.min(...groups.values());
}

/**
 * Exports de-identified resources as NDJSON, without Safe Harbor identifiers and with dates reduced to years.
 * Each export has new random pseudonyms, so that two exports cannot be joined. A resource that fails the
 * independent Safe Harbor check is not written.
 *
 * @param dates `moved` keeps days, shifted back by one random offset per person; `times` also keeps the time
 * of day. Neither meets Safe Harbor.
 * @param write receives one line, including its newline
 */
export async function exportForResearch(
  resources: AsyncIterable<Resource> | Iterable<Resource>,
  init: {
    random: (length: number) => Uint8Array;
    timeMs: number;
    dates?: ResearchDates;
    write: (line: Uint8Array) => void | Promise<void>;
  },
): Promise<ResearchReport> {
  const pseudonyms = new Map<string, string>();
  const pseudonymOf = (reference: string): string => {
    // `urn:uuid:x` and `Patient/x`, with or without a base URL, are the same person.
    const name = reference.split(/[/:]/).at(-1) ?? reference;
    const known = pseudonyms.get(name) ?? toHex(init.random(PSEUDONYM_BYTES));
    pseudonyms.set(name, known);
    return known;
  };
  const moved = new Map<string, number>();
  const daysEarlier = (pseudonym: string): number => {
    const days = moved.get(pseudonym) ?? 1 + (uint32In(init.random(4)) % DAYS_EARLIER_MAX);
    moved.set(pseudonym, days);
    return days;
  };
  const { dates = 'years' } = init;
  const year = new Date(init.timeMs).getUTCFullYear();
  const how = {
    pseudonymOf,
    year,
    keepsTimes: dates === 'times',
    ...(dates === 'years' ? {} : { daysEarlier }),
  };
  const leftOut: Record<string, number> = Object.create(null) as Record<string, number>;
  const refused: { position: number; findings: SafeHarborFinding[] }[] = [];
  const people = new Map<string, Resource>();
  let written = 0;
  let position = 0;
  for await (const resource of resources) {
    position += 1;
    const kept = deidentify(resource, how);
    if (!kept || !preservesMeaning(resource, kept)) {
      const type = resourceTypeOf(resource);
      leftOut[type] = (leftOut[type] ?? 0) + 1;
      continue;
    }
    const findings = safeHarborFindings(kept, [], dates);
    if (findings.length > 0) {
      if (refused.length < REFUSALS_MAX) refused.push({ position, findings });
      continue;
    }
    if (kept.resourceType === 'Patient') people.set(textOf(kept['id']) ?? String(position), kept);
    await init.write(new TextEncoder().encode(`${JSON.stringify(kept)}\n`));
    written += 1;
  }
  const k = smallestGroup([...people.values()]);
  return {
    written,
    leftOut: { ...leftOut },
    refused,
    persons: people.size,
    k,
    statement: kAnonymityStatement(k, people.size),
  };
}
