import type { ChartWork } from '../../worker/alerts/worklist.ts';

/**
 * Leaves out the results and silent devices that only the patient's own clinicians can close, unless none of them
 * can see those. Every value that was urgent stays, including the brief episodes among the results.
 */
export const ownTasks = (chart: ChartWork): ChartWork =>
  chart.isReadOnly && !chart.isUnowned
    ? { ...chart, silent: [], review: chart.review?.hasEpisodes ? chart.review : null }
    : chart;
