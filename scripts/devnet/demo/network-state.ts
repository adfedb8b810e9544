import type { NodeStatus } from '#client/sdk';
import { poll } from '../poll.ts';
import { inspectNodes } from '../processes/readiness.ts';
import { DemoAssertionError } from './step.ts';
import type { DemoContext } from './context.ts';

/** The status of the named nodes (all by default) that answer now. */
export async function fetchStatuses(
  world: DemoContext,
  names: readonly string[] = world.nodeNames,
): Promise<NodeStatus[]> {
  const views = await inspectNodes(world.dataDir);
  return views.flatMap((view) => (view.answers && names.includes(view.node.name) ? [view.status] : []));
}

/** Waits until the named nodes show the same height, block and state root. @throws DemoAssertionError at the deadline */
export async function waitForAgreement(
  world: DemoContext,
  names: readonly string[] = world.nodeNames,
  options: { timeoutMs?: number; heightMin?: number } = {},
): Promise<NodeStatus> {
  const { timeoutMs = 30_000, heightMin = 0 } = options;
  let last: NodeStatus[] = [];
  const agreed = await poll(
    async () => {
      last = await fetchStatuses(world, names);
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
    { timeoutMs, signal: world.signal },
  );
  if (agreed !== undefined) return agreed;
  const came = last
    .map((status) => `${status.name} ${status.height}/${status.stateRoot.slice(0, 8)}`)
    .join(', ');
  throw new DemoAssertionError(
    `${names.join(', ')} at one height and state root within ${timeoutMs / 1000} s`,
    came || 'no answer',
  );
}

/** Waits until a node's status fulfils a condition. @throws DemoAssertionError at the deadline */
export async function waitForStatus(
  world: DemoContext,
  name: string,
  condition: (status: NodeStatus) => boolean,
  what: string,
  timeoutMs = 20_000,
): Promise<NodeStatus> {
  let last: NodeStatus | undefined;
  const found = await poll(
    async () => {
      [last] = await fetchStatuses(world, [name]);
      return last !== undefined && condition(last) ? last : undefined;
    },
    { timeoutMs, signal: world.signal },
  );
  if (found !== undefined) return found;
  throw new DemoAssertionError(
    `${name}: ${what}`,
    last === undefined ? 'no answer' : `${last.condition}, height ${last.height}, ${last.reachable} in reach`,
  );
}
