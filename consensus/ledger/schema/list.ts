import { at, type Get } from './entry.ts';
import { countShape, type Id } from './field.ts';

/** Counted lists of the state: items run from 0 to the count, less one, with no gap. All but `audit` hold ids. */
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
  // Every team that a person has joined, once for each time.
  'teams-of',
  // A team's patients. One whose period ran out stays until her entry next changes.
  'team-patients',
  // Acts that waited for a second sender at an institution; of CONSORTIUM, those that need an outside administrator.
  'joint-acts-at',
  'emergencies-of',
  // Requests of the doctors of an institution, for whoever countersigns there.
  'emergencies-at',
  // Of the patients of an institution with doctors of another, for whoever reviews there; of CONSORTIUM, those that no such
  // institution is concerned with: any other may.
  'emergencies-about',
  'evidence-of',
  // Every institution that ever belonged, in order of share index; of CONSORTIUM, as `proposals` and `held` are.
  'institutions',
  'proposals',
  'audit',
] as const;
export type ListName = (typeof LISTS)[number];

/** Owner of the lists that belong to nobody in particular: 32 zero bytes. */
export const CONSORTIUM: Id = new Uint8Array(32);

const entriesOf = (list: ListName) => ({
  count: at<[owner: Id]>(`${list}/count`, 1).holds(16, { count: countShape }),
  item: at<[owner: Id, position: number]>(`${list}/item`, 2).holdsId(),
});

/** The two entries of each list. */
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
