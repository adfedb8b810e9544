/** Reads a stored report's orders again, from its original messages. */
import { at, objectsOf, textOf, type Resource } from '../resource.ts';
import { keyOf } from './chart-draft.ts';
import { Hl7Error } from './hl7-error.ts';
import { isOriginal, originalBytes } from '../codes/hl7-names.ts';
import { groupOrders, type OrderGroup } from './order-groups.ts';
import { readOrders, type Order } from './orders.ts';
import { decodeStored } from './segments.ts';
import { senderOf } from './sender.ts';
import { hasOrderKey, storedTest } from './stored-report.ts';

interface SentOrder {
  readonly group: OrderGroup;
  readonly order: Order;
}

export const refersTo = (references: unknown, target: Resource): boolean =>
  objectsOf(references).some(({ reference }) => reference === keyOf(target));

const dateOf = ({ date }: Resource): number => Date.parse(textOf(date) ?? '') || 0;

/** The report's orders in each of its originals among `resources`, newest first. */
export const sentOrders = (report: Resource, resources: readonly Resource[]): SentOrder[][] =>
  resources
    .filter(
      (one) => one.resourceType === 'DocumentReference' && refersTo(at(one, 'context', 'related'), report),
    )
    .filter(isOriginal)
    .toSorted((a, b) => dateOf(a) - dateOf(b))
    .map((original) => ordersOf(original, report))
    .toReversed();

function ordersOf(original: Resource, report: Resource): SentOrder[] {
  try {
    const segments = decodeStored(originalBytes(original));
    const [msh] = segments;
    const groups = groupOrders(segments, msh.at(9, 2) || msh.at(9).slice(-3));
    const settings = { zone: 0, localCodes: undefined, habits: undefined, problems: new Set<string>() };
    const orders = readOrders(groups, { ...senderOf(msh), ...settings });
    const keyed = orders.filter(({ key }) => hasOrderKey(report, key));
    const timed = keyed.filter(
      ({ collected }) => clockOf(collected) === clockOf(report['effectiveDateTime']),
    );
    const named = orders.filter(({ elements }) => storedTest(elements) === storedTest(report));
    const own = [timed, keyed].find(({ length }) => length > 0) ?? (named.length === 1 ? named : []);
    return groups.flatMap((group, i) =>
      own.filter((order) => order === orders[i]).map((order) => ({ group, order })),
    );
  } catch (error) {
    if (error instanceof Hl7Error) return [];
    throw error;
  }
}

/** The digits of a local time, to the minute. The zone that the writer assumed is not stored. */
export const clockOf = (time: unknown): string =>
  (textOf(time) ?? '').replaceAll(/\D/g, '').slice(0, 12).padEnd(12, '0');
