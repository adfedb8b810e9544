/** Whether records can be saved through a node: it can store a block, collect enough receipts and commit. */
import { faultBound } from '#consensus';
import type { NodeStatus } from '#node/api';

/** The API routes that saving a record depends on. */
const SAVING_ROUTES = ['POST /store', 'POST /receipts', 'POST /transactions'];

export const isReady = (status: NodeStatus): boolean =>
  status.condition === 'working' && savingObstacle(status) === undefined;

/** A short reason why this node cannot save records even though blocks arrive, if there is one. */
export function savingObstacle(status: NodeStatus): string | undefined {
  if (status.disk?.space === 'full') return 'its disk is full';
  if (status.storageFault !== undefined) return 'its storage is failing';
  if (lacksHolders(status)) return 'too few members store records';
  if (status.clockJump !== undefined) return 'its clock has jumped';
  if (status.failingRoutes?.some((route) => SAVING_ROUTES.includes(route))) return 'requests are failing';
  return undefined;
}

/** Number of receipts that a record needs. */
export const holdersNeeded = ({ validators }: NodeStatus): number => faultBound(validators.length) + 1;

export function lacksHolders(status: NodeStatus): boolean {
  const able = status.validators.filter(
    ({ self, connected, silence, refusal }) =>
      (self || connected) && silence !== 'unresponsive' && refusal === undefined,
  );
  return able.length < holdersNeeded(status);
}
