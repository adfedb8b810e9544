import '../../../../dashboard/app/design/styles/tokens.css';
import '../../../../dashboard/app/design/styles/base.css';
import '../../../../dashboard/app/design/styles/components.css';
import { h, render } from 'preact';
import { Plot } from '../../../../dashboard/app/design/index.ts';
import { chooseLanguage } from '../../../../dashboard/app/i18n/translate.ts';

const frame = (): Promise<unknown> => new Promise((resolve) => requestAnimationFrame(resolve));

/** A week of wearable data: one value every 5 s, with some gaps and occasional manual entries. */
function weekOf(points: number) {
  const timesMs = new Float64Array(points);
  const values = new Float64Array(points);
  const isEntered = new Uint8Array(points);
  for (let i = 0; i < points; i++) {
    const lost = Math.floor(i / 10_000) * 3_600_000;
    timesMs[i] = Date.UTC(2026, 10, 1) + i * 5_000 + lost;
    values[i] = 70 + 20 * Math.sin(i / 900) + 8 * Math.sin(i / 7) + (i % 13);
    isEntered[i] = i % 5_000 === 0 ? 1 : 0;
  }
  return { timesMs, values, isEntered };
}

/** Milliseconds from asking for the plot until the frame after it is on the screen. */
async function draw(points: number): Promise<number> {
  const root = document.getElementById('app');
  if (root === null) throw new Error('no place');
  render(null, root);
  const { timesMs, ...line } = weekOf(points);
  await frame();
  const sinceMs = performance.now();
  const lines = [{ ...line, label: 'Heart rate', reference: { low: 60, high: 100 } }];
  const series = { timesMs, lines, unit: '/min', label: 'Heart rate' };
  render(h(Plot, { series: [series] }), root);
  while (root.querySelector('canvas') === null) await frame();
  await frame();
  await frame();
  return performance.now() - sinceMs;
}

/** Milliseconds to show the same data as a table. */
async function table(): Promise<number> {
  const sinceMs = performance.now();
  document.querySelector<HTMLButtonElement>('.plot-bar button')?.click();
  while (document.querySelector('tbody tr') === null) await frame();
  await frame();
  return performance.now() - sinceMs;
}

await chooseLanguage('en');
Object.assign(globalThis, { bench: { draw, table } });
