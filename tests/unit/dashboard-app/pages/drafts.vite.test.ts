import { globSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { dateOrToday, isNowOrPast, timeOrNow } from '../../../../dashboard/app/pages/common/now-field.tsx';
import { localNow } from '../../../../dashboard/app/pages/common/parse-input.ts';
import {
  EMPTY_OBSERVATIONS,
  upgradeReadingDraft,
} from '../../../../dashboard/app/pages/entry/observation-fields.ts';
import { decodeDraft, encodeDraft } from '../../../../dashboard/app/state/draft-encoding.ts';
import { PAGE_FORMS } from '../../../e2e/dashboard/support/draft-forms.ts';

describe('a draft', () => {
  const initial = { name: '', isOver: false, severity: 'mild', kinds: ['a'], when: null as string | null };

  it('preserves text fields, checkboxes, choices, lists and times, even when a default was cleared', () => {
    const values = { name: 'true', isOver: true, severity: '', kinds: [], when: '2020-02-03T04:05' };
    expect(decodeDraft(encodeDraft(values, initial), initial)).toEqual(values);
  });

  it('does not store untouched fields, so a time field still defaults to the current time', () => {
    expect(encodeDraft(initial, initial)).toEqual({});
    expect(decodeDraft(encodeDraft({ ...initial, name: 'x' }, initial), initial)).toEqual({ name: 'x' });
  });

  it('restores a draft from an earlier release, dropping fields whose type has changed', () => {
    expect(decodeDraft({ name: 'Warfarin', ' sent': 'id', gone: 'x', isOver: 'no' }, initial)).toEqual({
      name: 'Warfarin',
    });
    const form = { ...EMPTY_OBSERVATIONS, when: null };
    const when = '2026-11-22T10:30';
    const restore = (code: string, second: string) =>
      decodeDraft(upgradeReadingDraft({ code, value: '96', second, when }), form);
    expect(restore('85354-9', '60')).toEqual({ systolic: '96', diastolic: '60', when });
    expect(restore('2708-6', '')).toEqual({ oxygen: '96', when });
  });
});

describe('a time field', () => {
  const nowMs = Date.UTC(2026, 10, 22, 12, 34, 56);

  it('uses the current time while the field is untouched, and the typed time afterwards', () => {
    expect(Date.parse(timeOrNow(null, nowMs))).toBe(nowMs);
    expect(Date.parse(timeOrNow('2026-11-22T10:30', nowMs))).toBe(new Date('2026-11-22T10:30').getTime());
    expect(dateOrToday(null, nowMs)).toBe(localNow(nowMs).slice(0, 10));
  });

  it('tells the two occurrences of an hour apart when the clocks go back', () => {
    vi.stubEnv('TZ', 'Europe/Berlin');
    onTestFinished(() => void vi.unstubAllEnvs());
    for (const time of ['2026-10-25T02:10:05+02:00', '2026-10-25T02:10:05+01:00'])
      expect(timeOrNow(null, Date.parse(time))).toBe(time);
  });

  it('rejects a time that is incomplete or in the future', () => {
    const tomorrow = localNow(Date.now() + 86_400_000);
    expect([null, localNow(Date.now()), '', tomorrow].map(isNowOrPast)).toEqual([true, true, false, false]);
    expect(['2020-03-04', '20201-03-04', '20201-03-04T10:00'].map(isNowOrPast)).toEqual([true, false, false]);
  });
});

describe('every form', () => {
  const pages = fileURLToPath(new URL('../../../../dashboard/app/pages/', import.meta.url));
  const sourceOf = (file: string): string => readFileSync(pages + file, 'utf8');
  const filesWith = (pattern: RegExp): string[] =>
    globSync('**/*.tsx', { cwd: pages }).filter((file) => pattern.test(sourceOf(file)));
  const drafting = filesWith(/\buseDraft[(<]/);

  /** Forms that hold neither clinical content nor a letter. */
  const WITHOUT_DRAFT = [
    // Passphrases, recovery codes, cards and pairing codes must never be stored.
    /^(account|public|desk)\//,
    /^team\/admit|^patient\/(enrol-device|connect-app)/,
    // Settings and decisions about accounts.
    /^administrator\/|^team\/settings/,
    // Searches and chosen files.
    /^record\/record-list|^doctor\/recall|^patient\/(import\/|download-period)/,
    // The shared wrapper of the forms that keep a draft.
    /^common\/draft-form/,
  ];

  it('every form keeps a draft unless it is listed as an exception', () => {
    const forms = filesWith(/<(form|Form|FormWizard|TextArea)\b(?! chart=)/);
    expect(forms).toContain('entry/note-form.tsx');
    expect(
      forms.filter(
        (file) => !drafting.includes(file) && !WITHOUT_DRAFT.some((pattern) => pattern.test(file)),
      ),
    ).toEqual([]);
  });

  it('every form that keeps a draft is covered by the browser test for drafts', () => {
    const registered = [...sourceOf('entry/chart-forms.ts').matchAll(/import\('([^']+)'\)/g)].map(
      ([, path = '']) => path.replace(/^\.\//, 'entry/').replace(/^\.\.\//, ''),
    );
    const tested = [...registered, ...Object.keys(PAGE_FORMS)];
    expect(drafting.filter((file) => !tested.includes(file))).toEqual([]);
  });
});
