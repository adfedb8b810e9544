import { expect, it } from 'vitest';
import { displayResource, ENGLISH_DISPLAY_MESSAGES, recordEcg, renderDisplayLine } from '#client/clinical';

it('names an ECG and its leads in words, and not by their device codes', () => {
  const leads = (['I', 'V5'] as const).map((lead) => ({ lead, microvolts: [1, 2, 3] }));
  const ecg = recordEcg({ hertz: 512, leads }, { subject: 'Patient/1', effective: '2026-11-22T10:00:00Z' });
  const line = renderDisplayLine(displayResource(ecg), ENGLISH_DISPLAY_MESSAGES);
  expect(line).toMatch(/^ECG\b.*Lead I\b.*Lead V5\b/);
  expect(line).not.toContain('MDC');
});
