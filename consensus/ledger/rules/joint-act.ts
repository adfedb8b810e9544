/**
 * Joint acts need two people. Both send the same body, in either order, and the act takes effect with the
 * second transaction.
 */
import { DOMAIN, encode, equalBytes, hash, utf8 } from '#crypto';
import { JOINT_ACT_LIFETIME_MS } from '../bounds.ts';
import { readPerson, STATE, type JointKind, type Person } from '../schema/index.ts';
import { append, require, type Run } from './rule.ts';

type Party = (person: Person) => boolean;

export const administratorOf =
  (institution: Uint8Array): Party =>
  ({ role, home }) =>
    role === 'administrator' && equalBytes(home, institution);

/** The id of the state entry in which an act waits for its second party. `body` is encoded. */
export const jointActId = (listedAt: Uint8Array, kind: JointKind, body: Uint8Array): Uint8Array =>
  hash(DOMAIN.jointAct, listedAt, utf8(kind), body);

/**
 * Returns the other party if they have already sent this act and are still entitled to. Otherwise the act is
 * added to the pending list of `listedAt`.
 * @throws Refused unless the sender is one of the parties
 */
export function completeJointAct(
  { state, sender, context }: Run,
  transaction: { readonly kind: JointKind; readonly body: object },
  listedAt: Uint8Array,
  [one, other]: readonly [Party, Party],
): Person | undefined {
  require(one(sender) || other(sender), 'not-permitted');
  const [kind, body] = [transaction.kind, encode(transaction.body)];
  const id = jointActId(listedAt, kind, body);
  const waiting = STATE.jointAct.read(state.get, id);
  const isOpen = waiting !== undefined && context.timeMs < waiting.timeMs + JOINT_ACT_LIFETIME_MS;
  const first = isOpen ? readPerson(state.get, waiting.by) : undefined;
  if (first?.status === 'active') {
    require(!equalBytes(first.id, sender.id), 'already-decided-by-sender');
    if ((one(first) && other(sender)) || (other(first) && one(sender))) {
      state.remove(STATE.jointAct.key(id));
      return first;
    }
  }
  if (!isOpen) append(state, 'joint-acts-at', listedAt, id);
  STATE.jointAct.write(state, id, { id, kind, body, by: sender.id, timeMs: context.timeMs });
  return undefined;
}
