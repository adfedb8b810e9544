import { ClientError } from '#node/api';

/**
 * A `catch` handler for dynamic imports. The pages load that code from the node, so a failure is reported as
 * a network error.
 */
export function throwUnreachable(cause: unknown): never {
  throw new ClientError('unreachable', {}, { cause });
}
