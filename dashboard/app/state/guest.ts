import type { NodeStatus } from '#client/sdk';
import { networkStatus } from './network.ts';
import { lastPerson } from './session.ts';

/** An institution for which this node stands in. */
export type GuestHome = NonNullable<NodeStatus['standsInFor']>[number];

/** The user's own institution, if this node is its stand-in. */
export const guestHome = (): GuestHome | undefined =>
  networkStatus.value?.standsInFor?.find(({ member }) => member === lastPerson.value?.guest?.home);

/** The address to print or pass on as that of the user's institution. */
export const homeOrigin = (): string => guestHome()?.url ?? location.origin;
