import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { phr } from '../../cli/run-phr.ts';
import { SAMPLE_NOW } from './sample-resources.ts';

/** A record, and what one of its views must and must not say. A `|` separates alternative phrases. */
interface Case {
  shows: string;
  view: 'banner' | 'list' | 'values' | 'curve' | 'emergency' | 'summary' | 'sent';
  says: string[];
  never: string[];
  /** Only lines that contain this text are checked. */
  about?: string;
  record: object[];
}

const FIXTURES = new URL('../../../fixtures/reading/', import.meta.url);
const CASES = readdirSync(FIXTURES)
  .filter((name) => name.endsWith('.jsonl'))
  .toSorted()
  .flatMap((name) => readFileSync(new URL(name, FIXTURES), 'utf8').trim().split('\n'))
  .map((line) => JSON.parse(line) as Case);

/** Matches case-insensitively, and never inside a longer word or number. */
function says(text: string, phrase: string): boolean {
  return phrase.split('|').some((one) => {
    const words = one.replaceAll(/[.*+?^${}()|[\]\\]/g, String.raw`\$&`).replaceAll(/\s+/g, String.raw`\s+`);
    return new RegExp(`(?<![\\p{L}\\p{N}]|\\d[.,])${words}(?![\\p{L}\\p{N}]|[.,]\\d)`, 'iu').test(text);
  });
}

describe('phr read', () => {
  let folder: string;
  let shown: Record<Case['view'], string[]>[];
  beforeAll(async () => {
    // The cases give the days of a reader in UTC.
    vi.stubEnv('TZ', 'UTC');
    folder = mkdtempSync(join(tmpdir(), 'phr-cases-'));
    const files = CASES.map(({ record }, i) => {
      writeFileSync(join(folder, `${i}.json`), JSON.stringify(record));
      return `${i}.json`;
    });
    const { out } = await phr(['read', '--json', '--now', SAMPLE_NOW, ...files], { cwd: folder });
    shown = out
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as (typeof shown)[number]);
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  it.each(CASES.map((one, i) => ({ ...one, i })))(
    'the $view view shows $shows',
    ({ view, about, says: must, never, i }) => {
      const lines = (shown[i]?.[view] ?? []).filter((line) => about === undefined || says(line, about));
      const text = lines.join('\n');
      expect(
        must.filter((phrase) => !says(text, phrase)),
        text,
      ).toEqual([]);
      expect(
        never.filter((phrase) => says(text, phrase)),
        text,
      ).toEqual([]);
    },
  );

  it('control: detects missing and forbidden text', () => {
    expect(says('Allergies: none known', 'known allergy|none')).toBe(true);
    expect(says('Weight 154.5 kg, abnormal', '154|normal|5 kg')).toBe(false);
  });
});
