import type { NodeStatus } from '#client/sdk';
import { poll } from '../poll.ts';
import { inspectNodes } from '../processes/readiness.ts';
import { DemoAssertionError } from './step.ts';
import type { DemoContext } from './context.ts';

/** The status of each named node (all by default) that currently responds. */
export async function fetchStatuses(
  demo: DemoContext,
  names: readonly string[] = demo.nodeNames,
): Promise<NodeStatus[]> {
  const views = await inspectNodes(demo.dataDir);
  return views.flatMap((view) => (view.answers && names.includes(view.node.name) ? [view.status] : []));
}

/** Waits until the named nodes show the same height, block and state root. @throws DemoAssertionError at the deadline */
export async function waitForAgreement(
  demo: DemoContext,
  names: readonly string[] = demo.nodeNames,
  options: { timeoutMs?: number; heightMin?: number } = {},
): Promise<NodeStatus> {
  const { timeoutMs = 30_000, heightMin = 0 } = options;
  let last: NodeStatus[] = [];
  const agreed = await poll(
    async () => {
      last = await fetchStatuses(demo, names);
      const [first] = last;
      if (first === undefined || last.length !== names.length || first.height < heightMin) return undefined;
      const same = last.every(
        (status) =>
          status.height === first.height &&
          status.hash === first.hash &&
          status.stateRoot === first.stateRoot,
      );
      return same ? first : undefined;
    },
    { timeoutMs, signal: demo.signal },
  );
  if (agreed !== undefined) return agreed;
  const actual = last
    .map((status) => `${status.name} ${status.height}/${status.stateRoot.slice(0, 8)}`)
    .join(', ');
  throw new DemoAssertionError(
    `${names.join(', ')} at one height and state root within ${timeoutMs / 1000} s`,
    actual || 'no answer',
  );
}

/** Waits until a node's status fulfils a condition. @throws DemoAssertionError at the deadline */
export async function waitForStatus(
  demo: DemoContext,
  name: string,
  condition: (status: NodeStatus) => boolean,
  what: string,
  timeoutMs = 20_000,
): Promise<NodeStatus> {
  let last: NodeStatus | undefined;
  const found = await poll(
    async () => {
      [last] = await fetchStatuses(demo, [name]);
      return last !== undefined && condition(last) ? last : undefined;
    },
    { timeoutMs, signal: demo.signal },
  );
  if (found !== undefined) return found;
  throw new DemoAssertionError(
    `${name}: ${what}`,
    last === undefined
      ? 'no answer'
      : `${last.condition}, height ${last.height}, ${last.reachable} reachable`,
  );
}
