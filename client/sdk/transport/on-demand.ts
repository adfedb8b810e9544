import { ClientError } from '#node/api';

/** For the `catch` of a dynamic import. The pages fetch such code from the node, so a failure is that of a request. */
export function throwUnreachable(cause: unknown): never {
  throw new ClientError('unreachable', {}, { cause });
}
