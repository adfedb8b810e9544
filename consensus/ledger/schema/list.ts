import { at, type Get } from './entry.ts';
import { countShape, type Id } from './field.ts';

/**
 * The state's counted lists. Their positions run from 0 to count - 1 without gaps. All lists except `audit` hold ids.
 */
export const LISTS = [
  'pending-at',
  'devices-of',
  'moves-to',
  'assignments-of',
  // Requests for assignments of an institution's patients, for its administrators.
  'assignment-requests-at',
  'patients-of',
  // Patients for whom a doctor was ever named as cover, from `RULES.alerts` on.
  'covered-by',
  'requests-of',
  'requests-to',
  'requests-from',
  'grants-of',
  'grants-to',
  'held',
  'deals-of',
  'wards-of',
  'teams-at',
  // Every team that a person has joined, with one item per join.
  'teams-of',
  // A team's patients. A patient whose period has expired stays listed until their care entry next changes.
  'team-patients',
  // Joint acts that were listed at an institution to wait for a second sender. CONSORTIUM's list has the acts
  // that need an outside administrator.
  'joint-acts-at',
  'emergencies-of',
  // Emergencies that an institution's doctors requested, for its administrators to countersign.
  'emergencies-at',
  // Emergencies that outside doctors requested for an institution's patients, which that institution reviews.
  // CONSORTIUM's list has the emergencies within a single institution, which any other member may review.
  'emergencies-about',
  'evidence-of',
  // Every institution that was ever a member, by share index. CONSORTIUM owns this list, `proposals` and `held`.
  'institutions',
  'proposals',
  'audit',
] as const;
export type ListName = (typeof LISTS)[number];

/** The owner of network-wide lists: 32 zero bytes. */
export const CONSORTIUM: Id = new Uint8Array(32);

const entriesOf = (list: ListName) => ({
  count: at<[owner: Id]>(`${list}/count`, 1).holds(16, { count: countShape }),
  item: at<[owner: Id, position: number]>(`${list}/item`, 2).holdsId(),
});

/** The `count` and `item` entries of each list. */
export const LIST = Object.fromEntries(LISTS.map((list) => [list, entriesOf(list)])) as Readonly<
  Record<ListName, ReturnType<typeof entriesOf>>
>;

export const listCountKey = (list: ListName, owner: Id): Uint8Array => LIST[list].count.key(owner);

export const listItemKey = (list: ListName, owner: Id, position: number): Uint8Array =>
  LIST[list].item.key(owner, position);

export const readCount = (get: Get, list: ListName, owner: Id): number =>
  LIST[list].count.read(get, owner)?.count ?? 0;

export const readItem = (
  get: Get,
  list: Exclude<ListName, 'audit'>,
  owner: Id,
  position: number,
): Id | undefined => LIST[list].item.read(get, owner, position);
