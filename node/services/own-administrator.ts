import { equalBytes } from '#crypto';
import { ServiceError } from './service-types.ts';

/**
 * Guards what a node keeps for its own institution's administrators.
 * @throws ServiceError `forbidden`; for another institution's administrator, `what` is `home`
 */
export function requireOwnAdministrator(
  { role, home }: { readonly role: string; readonly home: Uint8Array },
  nodeId: Uint8Array,
): void {
  if (role !== 'administrator') throw new ServiceError('forbidden');
  if (!equalBytes(home, nodeId)) throw new ServiceError('forbidden', { what: 'home' });
}
