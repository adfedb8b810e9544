/**
 * What the API answers while the node lacks data that the other members have. An account, a right or a key that is
 * missing here may exist, so the node says that it is catching up, and gives no verdict.
 */
import { CATCHING_UP, ServiceError, type NodeServices } from '#node/services';
import type { ApiRoute } from './schemas.ts';

type Services = Pick<NodeServices, 'lag'>;

/** The refusals that rest on the ledger's state. */
const VERDICTS: ReadonlySet<string> = new Set(['forbidden', 'refused-by-ledger']);

export const catchingUp = (): ServiceError => new ServiceError('unavailable', { what: CATCHING_UP });

/**
 * Runs a request unless the ledger is being rebuilt: clients would take the proofs of its old states for the present.
 * On a ledger that is merely behind, only a refusal is withheld.
 */
export async function unlessCatchingUp(
  services: Services,
  route: ApiRoute,
  run: () => Promise<void>,
): Promise<void> {
  if (needsLedger(route) && services.lag().ledger === 'rebuilding') throw catchingUp();
  try {
    await run();
  } catch (error) {
    throw isVerdict(route, error) && services.lag().ledger !== 'none' ? catchingUp() : error;
  }
}

/** Whether a credential that this node does not know may still be right. */
export function mayLackCredentials(services: Services): boolean {
  const { ledger, isFetchingAccounts } = services.lag();
  return isFetchingAccounts || ledger === 'rebuilding';
}

/** Signing out must always work, and the other public routes show how far the node has come. */
const needsLedger = ({ access, method, path }: ApiRoute): boolean =>
  access === 'public' ? /^\/(?:session|unlock)/.test(path) : !(method === 'DELETE' && path === '/session');

/** Elsewhere, `unauthorized` only tells a client to sign in again. */
const isVerdict = ({ method, path }: ApiRoute, error: unknown): boolean =>
  error instanceof ServiceError &&
  (VERDICTS.has(error.code) || (error.code === 'unauthorized' && method === 'POST' && path === '/session'));
