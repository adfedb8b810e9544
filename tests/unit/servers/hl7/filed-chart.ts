/** Files HL7 messages into an in-memory record, and reads it as the dashboard does. */
import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import {
  createRecordContext,
  displayResource,
  ENGLISH_DISPLAY_MESSAGES,
  holdersOf,
  labResultSeries,
  renderDisplayLine,
  renderPhraseInline,
  screenRecord,
  type LocalCodes,
  type RecordContext,
  type Resource,
} from '#client/clinical';
import { alsoSent, applyMessage, ChartDraft, parseMessage } from '#client/clinical/hl7';
import { validateStructure } from '../../../../servers/fhir/format/structure.ts';

const fixture = (name: string): string =>
  readFileSync(new URL(`../../../fixtures/hl7/${name}`, import.meta.url), 'utf8');

/** The messages in one of the invented files of `tests/fixtures/hl7/`. */
export const messagesOf = (name: string): string[] => fixture(`${name}.hl7`).split(/(?=^MSH)/m);

export class FiledChart {
  readonly resources = new Map<string, Resource>([['Patient/p', { resourceType: 'Patient', id: 'p' }]]);
  readonly problems: string[] = [];
  /** How many resources the last call of `file` wrote. */
  written = 0;
  readonly #localCodes: LocalCodes | undefined;

  constructor(localCodes?: LocalCodes) {
    this.#localCodes = localCodes;
  }

  /** The record as release 0.3.0 left it after the first message of a file. */
  static legacy(name: string): FiledChart {
    const chart = new FiledChart();
    const line = fixture('filed-by-0.3.0.jsonl')
      .split('\n')
      .find((one) => one.startsWith(`{"name":"${name}"`));
    for (const one of (JSON.parse(line ?? '') as { resources: Resource[] }).resources)
      chart.resources.set(`${one.resourceType}/${String(one['id'])}`, one);
    return chart;
  }

  file(messages: readonly (string | Buffer)[], isConfirmed = false): this {
    this.written = 0;
    const settings = { zone: 'UTC', localCodes: this.#localCodes };
    for (const part of messages.flatMap((text) => parseMessage(Buffer.from(text), settings))) {
      const draft = new ChartDraft('Patient/p', this.resources);
      applyMessage(draft, part, isConfirmed);
      expect([...draft.changes.values()].flatMap((resource) => validateStructure(resource))).toEqual([]);
      for (const [key, resource] of draft.changes)
        this.resources.set(key, JSON.parse(JSON.stringify(resource)) as Resource);
      this.problems.push(...part.problems);
      this.written += draft.changes.size;
    }
    return this;
  }

  get context(): RecordContext {
    return createRecordContext([...this.resources.values()], { nowMs: Date.UTC(2026, 1, 4) });
  }

  ofType(type: string): Resource[] {
    return [...this.resources.values()].filter(({ resourceType }) => resourceType === type);
  }

  /** The entries of the timeline, without their times. */
  get timeline(): string[] {
    const { context } = this;
    return context.resources
      .filter((one) => one.resourceType !== 'Patient' && holdersOf(one, context).length === 0)
      .map((one) =>
        renderDisplayLine({ ...displayResource(one, context), time: null }, ENGLISH_DISPLAY_MESSAGES),
      );
  }

  /** The latest laboratory results, sorted. */
  get latest(): string[] {
    const records = this.ofType('Observation').map((resource) => ({
      recordId: '',
      resource,
      isAmended: false,
    }));
    return labResultSeries(records, this.context)
      .flatMap(({ name, current }) =>
        current.map(({ text }) => renderPhraseInline([name, ': ', text], ENGLISH_DISPLAY_MESSAGES)),
      )
      .toSorted();
  }

  /** The lines under "Also sent", for each report. */
  get alsoSent(): string[][] {
    const { context } = this;
    return context.resources
      .filter(({ resourceType }) => resourceType === 'DiagnosticReport')
      .map((report) =>
        alsoSent(report, context).map(
          ({ label, about, text }) => `${label}${about && `, ${about}`}: ${text}`,
        ),
      );
  }

  /** How many results would raise an alert. */
  get alerts(): number {
    const { context } = this;
    return context.resources.filter((one) => screenRecord(one, context).findings.length > 0).length;
  }
}

export const filed = (...messages: (string | Buffer)[]): FiledChart => new FiledChart().file(messages);
