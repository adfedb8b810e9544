/** Takes the README's picture: a chart that was opened while a member is down, above the network's condition. */
import type { Page } from 'playwright-core';
import { DESK } from './open-window.ts';

export const OVERVIEW = { file: 'overview.png', doctor: 'alice-berg', patient: 'ove-lindqvist' } as const;

const STOPPED_MEMBER = 'west';
const CHART_HEIGHT = 600;

interface OverviewDriver {
  /** The doctor's window. */
  page: Page;
  patientId: string;
  /** Shows a page of the app, and waits until it has loaded. */
  open: (path: string) => Promise<void>;
  /** Runs commands in a shell that has `phr`. */
  run: (commands: string) => Promise<string>;
}

export async function takeOverview({ page, patientId, open, run }: OverviewDriver): Promise<Buffer> {
  await open('/network');
  await run(`phr devnet fault kill ${STOPPED_MEMBER}`);
  try {
    await page.getByText('3 of 4 institutions voting').waitFor();
    const condition = await page.locator('#condition').screenshot({ animations: 'disabled' });
    await open(`/doctor/patients/${patientId}`);
    const clip = { x: 0, y: 0, width: DESK.width, height: CHART_HEIGHT };
    return await stack(page, await page.screenshot({ animations: 'disabled', clip }), condition);
  } finally {
    await run(`phr devnet fault restart ${STOPPED_MEMBER}`);
  }
}

/** Lays the two screenshots out in a blank page, with a caption between them. */
async function stack(beside: Page, chart: Buffer, condition: Buffer): Promise<Buffer> {
  const image = (png: Buffer): string => `<img src="data:image/png;base64,${png.toString('base64')}">`;
  const page = await beside.context().newPage();
  await page.setContent(`
    <style>
      body { margin: 0; background: #10262b; color: white; font: 600 18px 'Noto Sans', sans-serif; }
      img { display: block; }
      section { padding: 12px 32px 20px; }
      section img { margin-top: 10px; border-radius: 12px; }
    </style>
    ${image(chart)}
    <section>Meanwhile, on the Network page: the institution “${STOPPED_MEMBER}” is down.${image(condition)}</section>`);
  const picture = await page.locator('body').screenshot();
  await page.close();
  return picture;
}
