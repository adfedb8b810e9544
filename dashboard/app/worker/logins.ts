/** Links between staff accounts and the institution's OpenID provider. */
import { toHex } from '#crypto';
import { LINKABLE_ROLES, type Person } from '#consensus/ledger';
import { mapConcurrently } from '#client/sdk';
import { peopleAt } from './administrator/person-rows.ts';
import { displayName, ownPerson, parseHexId } from './directory.ts';
import { callerOf, transaction, type WorkerContext } from './rpc/context.ts';

/** In the order of the administrators' list. */
const STATUSES = ['refused', 'unlinked', 'linked'] as const;

export interface LoginRow {
  id: string;
  name: string;
  status: (typeof STATUSES)[number];
  refusedAtMs: number | undefined;
}

const activeStaff = (people: readonly Person[]): Person[] =>
  people.filter(({ role, status }) => status === 'active' && LINKABLE_ROLES.some((each) => each === role));

/** Counts the accounts that the provider rejects but that have not been suspended yet. */
export async function countRefusedLogins(context: WorkerContext, people: readonly Person[]): Promise<number> {
  const { client, options } = callerOf(context);
  const refusals = await client.logins.refusals(options);
  if (refusals.size === 0) return 0;
  const logins = await client.logins.of(
    activeStaff(people).map(({ id }) => id),
    options,
  );
  return logins.filter((login) => login !== undefined && refusals.has(login)).length;
}

async function listLogins(context: WorkerContext): Promise<LoginRow[]> {
  const { client, options } = callerOf(context);
  const { home } = await ownPerson(client, options);
  const staff = activeStaff((await peopleAt(client, [home], LINKABLE_ROLES, options)).people);
  const [refusals, logins] = await Promise.all([
    client.logins.refusals(options),
    client.logins.of(
      staff.map(({ id }) => id),
      options,
    ),
  ]);
  const rows = await mapConcurrently(staff, async (person, index): Promise<LoginRow> => {
    const id = toHex(person.id);
    const name = (await displayName(client, person, options)) || id.slice(0, 8);
    const login = logins[index];
    if (login === undefined) return { id, name, status: 'unlinked', refusedAtMs: undefined };
    return { id, name, status: refusals.has(login) ? 'refused' : 'linked', refusedAtMs: refusals.get(login) };
  });
  return rows.toSorted(
    (a, b) => STATUSES.indexOf(a.status) - STATUSES.indexOf(b.status) || a.name.localeCompare(b.name),
  );
}

async function linkLogin(
  context: WorkerContext,
  { login }: { login: string },
): Promise<{ hasPasskey: boolean }> {
  const { client, options } = callerOf(context);
  const wraps = await client.account.wraps(options);
  await client.submit('login.link', { login: parseHexId(login) }, options);
  return { hasPasskey: wraps.some(({ kind, isStale }) => kind === 'passkey' && !isStale) };
}

export const loginCalls = {
  'login.listLogins': listLogins,
  'login.linkLogin': linkLogin,
  'login.unlink': transaction(({ client, options }, { id }: { id: string }) =>
    client.logins.unlink(parseHexId(id), options),
  ),
};
