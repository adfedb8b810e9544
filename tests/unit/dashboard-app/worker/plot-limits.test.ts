import { expect, it } from 'vitest';
import { createRecordContext, labResultSeries } from '#client/clinical';
import { labResultPlot } from '../../../../dashboard/app/worker/record/measurements/series.ts';
import { RESULT_TIME, result } from '../../clinical/results.ts';

it('gives a patient’s own alert limits in the unit of the plot', () => {
  const lowIn = (value: number, unit: string): unknown => {
    const resource = result('718-7', [value, unit]);
    const context = createRecordContext([resource], { nowMs: Date.parse(RESULT_TIME) });
    const [series] = labResultSeries([{ recordId: '', writer: '', isAmended: false, resource }], context);
    return labResultPlot(series!, context.nowMs, { '718-7': { low: 80, high: null } }).lines[0]!.limits;
  };
  expect([lowIn(120, 'g/L'), lowIn(12, 'g/dL')]).toEqual([
    { low: 80, high: null },
    { low: 8, high: null },
  ]);
});
