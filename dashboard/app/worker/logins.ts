/** Links between staff accounts and the institution's OpenID provider. */
import { toHex } from '#crypto';
import { LINKABLE_ROLES, readPerson, type Person } from '#consensus/ledger';
import { followState, mapConcurrently, reuse } from '#client/sdk';
import { displayName, ownPerson, parseHexId } from './directory.ts';
import { callerOf, transaction, type WorkerContext } from './rpc/context.ts';
import { PAGE_ENTRIES, unconfirmed, type Older } from './people/lists.ts';
import { fetchedScript } from './rpc/lazy-call.ts';

const personRows = () => fetchedScript(import('./administrator/person-rows.ts'));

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

/**
 * Finds the accounts that the provider rejects but that have not been suspended yet. The ledger does not lead
 * from a login to its account, so a new refusal is compared with the login of every member of staff.
 */
export async function findRefusedStaff(context: WorkerContext, home: Uint8Array): Promise<Person[]> {
  const { client, options } = callerOf(context);
  const refusals = await client.logins.refusals(options);
  if (refusals.size === 0) return [];
  const refusedAmong = async (ids: readonly Uint8Array[]): Promise<Uint8Array[]> => {
    const logins = await client.logins.of(ids, options);
    return ids.filter((_, i) => refusals.has(logins[i] ?? ''));
  };
  const known = await reuse(client, { name: 'refused logins', mark: [...refusals].join() }, async () => {
    const { entries } = await client.people.listedIds([home], LINKABLE_ROLES, options);
    const { appointedAt } = await personRows();
    return await refusedAmong([...entries, ...appointedAt(client, home)]);
  }).catch((error: unknown) => unconfirmed(error).entries);
  const ids = await refusedAmong(known);
  return activeStaff(
    await followState(client, (get) => ids.flatMap((id) => readPerson(get, id) ?? []), options),
  );
}

/** The newest members of staff, and all whom the provider rejects. */
async function listLogins(
  context: WorkerContext,
  { limit } = { limit: PAGE_ENTRIES },
): Promise<{ rows: LoginRow[]; older: Older }> {
  const { client, options } = callerOf(context);
  const [{ home }, { peopleAt }] = await Promise.all([ownPerson(client, options), personRows()]);
  const [{ people, older }, refused] = await Promise.all([
    peopleAt(client, [home], LINKABLE_ROLES, { ...options, limit }),
    findRefusedStaff(context, home),
  ]);
  const staff = [
    ...new Map([...refused, ...activeStaff(people)].map((one) => [toHex(one.id), one])).values(),
  ];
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
  rows.sort(
    (a, b) => STATUSES.indexOf(a.status) - STATUSES.indexOf(b.status) || a.name.localeCompare(b.name),
  );
  return { rows, older };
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
