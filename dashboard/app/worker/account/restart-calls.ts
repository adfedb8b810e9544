import { callerOf, type WorkerContext } from '../rpc/context.ts';
import { lazyCall } from '../rpc/lazy-call.ts';

const describeReport = lazyCall(
  () => import('./restart-report.ts'),
  (module) => module.describeReport,
);

/** Changes that a restart of the network has undone for the signed-in person. */
export const restartCalls = {
  'restart.getReport': async (context: WorkerContext, { all }: { all: boolean }) => {
    const { client, options } = callerOf(context);
    const report = await client.restarts.check({ ...options, all });
    return report === undefined ? null : await describeReport(context, report);
  },
  'restart.dismiss': async (context: WorkerContext, input: { term: number }) => {
    const { client, options } = callerOf(context);
    await client.restarts.dismiss(input, options);
    return true;
  },
};
