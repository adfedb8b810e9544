import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { linkOf, toHex, utf8 } from '#crypto';
import { API_PREFIX, ROUTES } from '#client/sdk';
import { routeKey, type RouteKey } from '../../../../dashboard/api/schemas.ts';
import { hexOf, idOf, personOf, type Person } from '../fake-services.ts';
import {
  signatureOver,
  startTestDashboard,
  transactionOf,
  type TestDashboard,
  type TestRequest,
  type TestResponse,
} from '../harness.ts';
import { holdSampleBlock, sampleOf, titleOf } from '../route-samples.ts';

const ROLES = ['patient', 'doctor', 'researcher', 'administrator', 'auditor', 'device'] as const;
const STATES = ['active', 'pending'] as const;
/**
 * The owner of the resource that a request names: a person at another institution, one at the same
 * institution, or the caller.
 */
const OWNERS = ['elsewhere', 'neighbour', 'own'] as const;
type Role = (typeof ROLES)[number];
type Owner = (typeof OWNERS)[number];

/** A person's resources at a node, by the ids that a request can name. */
interface Belongings {
  readonly person: Person;
  readonly name: string;
  readonly lookup: string;
  /** A session's id, and the token of a second session that makes the requests. */
  session: string;
  token: string;
}

interface Row {
  /** A request that names one of this person's resources. */
  readonly ask: (named: Belongings, asker: Belongings) => TestRequest | Promise<TestRequest>;
  /** The status for an active caller, by owner. A pending caller gets 403 on routes for active accounts. */
  readonly status: (owner: Owner, role: Role) => number;
  /** Whether the request may change the named person's resources. It never changes anybody else's. */
  readonly changes?: (owner: Owner, role: Role) => boolean;
  /**
   * The service does the authorisation itself, and always receives the real caller, whatever the request
   * says.
   */
  readonly isByAsker?: true;
}

let served: TestDashboard;

const idText = ({ id }: Person): string => toHex(id);
const to = (method: string, path: string, json?: unknown): TestRequest => ({
  method,
  path: `${API_PREFIX}${path}`,
  ...(json === undefined ? {} : { json }),
});
const isOwn = (owner: Owner): boolean => owner === 'own';
const forOwn =
  (own: number, other: number) =>
  (owner: Owner): number =>
    owner === 'own' ? own : other;
/**
 * Describes a route that takes no resource id: it returns the caller's own data, or data that every member
 * has.
 */
const nobodys = (title: string, status = 200): Row => ({
  ask: () => sampleOf(ROUTES.find((route) => titleOf(route) === title)!),
  status: () => status,
});
/** Only the person herself and the administrators of her institution may end her sessions. */
const mayEndSessions = (owner: Owner, role: Role): boolean =>
  owner === 'own' || (owner === 'neighbour' && role === 'administrator');

/**
 * A hand-written table of every route, the resources that it can name, and its response to a request for
 * someone else's.
 */
const TABLE: Record<Exclude<RouteKey, 'GET /events'>, Row> = {
  'GET /status': nobodys('GET /status'),
  'GET /status/details': nobodys('GET /status/details'),
  'GET /events/latest': nobodys('GET /events/latest'),
  'GET /local-codes': nobodys('GET /local-codes'),
  'GET /genesis': nobodys('GET /genesis'),
  'GET /head': nobodys('GET /head'),
  'GET /changes': nobodys('GET /changes'),
  'GET /institutions': nobodys('GET /institutions'),
  'GET /openapi.json': nobodys('GET /openapi.json'),
  // Public: a challenge is useless without the key, and does not reveal whether the person exists.
  'POST /session/challenge': {
    ask: ({ person }) => to('POST', '/session/challenge', { person: idText(person) }),
    status: () => 200,
  },
  'POST /session': {
    ask: async ({ person }, asker) => {
      const json = { person: idText(person) };
      const asked = await served.ask(to('POST', '/session/challenge', json));
      const { challenge } = asked.json<{ challenge: string }>();
      const signer = { ...person, secretKey: asker.person.secretKey };
      const signature = signatureOver(served.services, signer, challenge);
      return to('POST', '/session', { ...json, challenge, signature });
    },
    status: forOwn(200, 401),
    changes: isOwn,
  },
  'DELETE /session': nobodys('DELETE /session', 204),
  'GET /session/wrapping-key': nobodys('GET /session/wrapping-key'),
  'GET /sessions': nobodys('GET /sessions'),
  'DELETE /sessions': nobodys('DELETE /sessions', 204),
  'DELETE /sessions/:session': {
    ask: ({ session }) => to('DELETE', `/sessions/${session}`),
    // Another person's resource and a missing resource get the same response, so that the response does not
    // reveal whether it exists.
    status: () => 204,
    changes: isOwn,
  },
  'DELETE /people/:person/sessions': {
    ask: ({ person }) => to('DELETE', `/people/${idText(person)}/sessions`),
    status: (owner, role) => (mayEndSessions(owner, role) ? 204 : 403),
    changes: mayEndSessions,
  },
  'GET /wraps': nobodys('GET /wraps'),
  'POST /wraps': {
    ask: async ({ lookup }, { person }) =>
      to(
        'POST',
        '/wraps',
        await served.signed(person, { lookup, kind: 'passkey', box: 'AAAA', label: 'BBBB' }),
      ),
    status: forOwn(204, 409),
    changes: isOwn,
  },
  'POST /wraps/removal': {
    ask: async ({ lookup }, { person }) =>
      to('POST', '/wraps/removal', await served.signed(person, { lookup })),
    status: () => 204,
    changes: isOwn,
  },
  // The owner comes from the session, so a request cannot name another person's view.
  'GET /views/:view': nobodys('GET /views/:view'),
  'POST /views': nobodys('POST /views', 204),
  'POST /copies': { ...nobodys('POST /copies', 204), isByAsker: true },
  'POST /copies/read': { ...nobodys('POST /copies/read'), isByAsker: true },
  'POST /arrivals': { ...nobodys('POST /arrivals', 204), isByAsker: true },
  'POST /arrivals/read': { ...nobodys('POST /arrivals/read'), isByAsker: true },
  'GET /held': { ...nobodys('GET /held'), isByAsker: true },
  'POST /held': { ...nobodys('POST /held', 204), isByAsker: true },
  'POST /held/removal': { ...nobodys('POST /held/removal', 204), isByAsker: true },
  // This node has no gateway; tests/unit/servers/gateway/connect-app.slow.test.ts has one.
  'GET /gateway': nobodys('GET /gateway'),
  'POST /gateway/requests': nobodys('POST /gateway/requests'),
  'POST /gateway/answers': nobodys('POST /gateway/answers', 404),
  'GET /updates/token': nobodys('GET /updates/token'),
  'POST /updates': nobodys('POST /updates'),
  'GET /advice': { ...nobodys('GET /advice'), isByAsker: true },
  'POST /advice': { ...nobodys('POST /advice', 204), isByAsker: true },
  'POST /advice/read': { ...nobodys('POST /advice/read'), isByAsker: true },
  // This node has no mail server; tests/unit/dashboard/mail-notifier.slow.test.ts has one.
  'GET /mail': nobodys('GET /mail'),
  'POST /mail': nobodys('POST /mail', 404),
  'POST /mail/confirmation': nobodys('POST /mail/confirmation', 404),
  'DELETE /mail': nobodys('DELETE /mail', 204),
  // Public: the id is derived from the secret that opens the box, so nobody else can name it.
  'POST /unlock/evaluations': {
    ask: () => to('POST', '/unlock/evaluations', { blinded: '11'.repeat(32), isNew: false }),
    status: () => 200,
  },
  'POST /unlock': { ask: ({ lookup }) => to('POST', '/unlock', { lookup }), status: () => 200 },
  'POST /unlock/recovered': nobodys('POST /unlock/recovered'),
  'POST /transactions': {
    ask: ({ name }) => to('POST', '/transactions', transactionOf('record.anchor', name)),
    status: forOwn(200, 403),
  },
  // The node's read scope decides these, and tests/e2e/access-matrix.test.ts tries it.
  'POST /duplicates': nobodys('POST /duplicates'),
  'POST /state': nobodys('POST /state'),
  'POST /watch': nobodys('POST /watch'),
  'POST /directory': nobodys('POST /directory'),
  'POST /log': nobodys('POST /log'),
  'POST /log/batch': nobodys('POST /log/batch'),
  'POST /reports': {
    ask: ({ name }) =>
      to('POST', '/reports', { transactions: [transactionOf('access.report', name).transaction] }),
    status: forOwn(200, 403),
  },
  'POST /log/tags': nobodys('POST /log/tags'),
  'GET /watched': { ...nobodys('GET /watched'), isByAsker: true },
  'GET /ledger/:height': nobodys('GET /ledger/:height'),
  'GET /chain/:height': nobodys('GET /chain/:height'),
  'POST /store': nobodys('POST /store'),
  'GET /store/:cid': nobodys('GET /store/:cid'),
  'POST /backups/blocks': nobodys('POST /backups/blocks'),
  'POST /store/read': nobodys('POST /store/read'),
  // Reports which nodes hold encrypted headers, which every member of the network may know.
  'POST /receipts': {
    ask: ({ person }) => {
      const headers = [String(linkOf('raw', utf8('header')))];
      return to('POST', '/receipts', { patient: idText(person), headers });
    },
    status: () => 200,
  },
  'POST /conversions': {
    ask: ({ name }) => to('POST', '/conversions', { access: hexOf(`access of ${name}`) }),
    status: () => 200,
    isByAsker: true,
  },
  'POST /key-answers': {
    ask: ({ name }) => to('POST', '/key-answers', { request: hexOf(`key request of ${name}`) }),
    status: () => 200,
    isByAsker: true,
  },
  'POST /releases': {
    ask: ({ person }) => {
      const items = [{ record: hexOf('record'), slot: 0 }];
      return to('POST', '/releases', { ground: 'recovery', id: idText(person), items });
    },
    status: () => 200,
    isByAsker: true,
  },
  'GET /clients': nobodys('GET /clients'),
  'GET /openid': nobodys('GET /openid'),
  'DELETE /openid': nobodys('DELETE /openid', 204),
  'GET /openid/authorization': nobodys('GET /openid/authorization', 404),
  'POST /openid/callback': nobodys('POST /openid/callback', 404),
  'POST /staff/report': nobodys('POST /staff/report'),
  'GET /openid/refusals': nobodys('GET /openid/refusals'),
  'GET /backups': { ...nobodys('GET /backups'), isByAsker: true },
  'GET /refusals': { ...nobodys('GET /refusals'), isByAsker: true },
  'GET /identity/emergency-searches': { ...nobodys('GET /identity/emergency-searches'), isByAsker: true },
  'GET /identity/untagged': { ...nobodys('GET /identity/untagged'), isByAsker: true },
  'GET /identity/untagged/count': { ...nobodys('GET /identity/untagged/count'), isByAsker: true },
  'GET /identity/key': nobodys('GET /identity/key'),
  'POST /identity/evaluations': {
    ask: ({ person }) => {
      const json = { applicant: idText(person), blinded: [hexOf('point')] };
      return to('POST', '/identity/evaluations', json);
    },
    status: () => 200,
    isByAsker: true,
  },
};

beforeAll(async () => {
  const boundless = { perSecond: 1e6, burst: 1e6 };
  served = await startTestDashboard({
    limits: {
      addressRate: boundless,
      accountRate: boundless,
      signInRate: boundless,
      registrationRate: boundless,
    },
  });
  holdSampleBlock(served.services);
});
afterAll(async () => served.dashboard.stop());

/** Resets a person to two fresh sessions and one credential. */
async function settle(
  name: string,
  about: { role: Role; state: (typeof STATES)[number]; home: string },
): Promise<Belongings> {
  const person = personOf(name);
  served.services.addAccount(person, 'active', { role: about.role, home: idOf(about.home) });
  const token = await served.signIn(person);
  const lookup = hexOf(`lookup of ${name}`);
  await served.ask({ ...to('DELETE', '/sessions'), token });
  await served.signIn(person);
  await served.ask({ ...to('POST', '/wraps/removal', await served.signed(person, { lookup })), token });
  const wrap = { lookup, kind: 'passphrase', box: 'AAAA', label: 'AAAA' };
  await served.ask({ ...to('POST', '/wraps', await served.signed(person, wrap)), token });
  served.services.accounts.get(idText(person))!.state = about.state;
  const listed = await served.ask({ ...to('GET', '/sessions'), token });
  const { sessions } = listed.json<{ sessions: { id: string; current: boolean }[] }>();
  const session = sessions.find(({ current }) => !current)?.id ?? 'none';
  return { person, name, lookup, session, token };
}

/** The sessions and credentials, as their owner sees them. */
async function seenBy({ token }: Belongings): Promise<string> {
  const sessions = await served.ask({ ...to('GET', '/sessions'), token });
  const wraps = await served.ask({ ...to('GET', '/wraps'), token });
  return `${sessions.status} ${sessions.bytes.toString()} ${wraps.bytes.toString()}`;
}

function expectAnswer(reply: TestResponse, others: readonly Belongings[], row: Row, asker: Belongings): void {
  const text = reply.bytes.toString();
  for (const { session, token, lookup } of others)
    for (const secret of [session, token, lookup]) expect(text).not.toContain(secret);
  if (row.isByAsker !== true || reply.status >= 300) return;
  // The service must have been called with the session's owner as the requester.
  const [told] = served.services.calls.map(({ args }) =>
    args instanceof Uint8Array ? args : (args as { requester: Uint8Array }).requester,
  );
  expect(told).toEqual(asker.person.id);
}

it('covers every route, so that a new one must declare whose resources it can name', () => {
  const named = [...Object.keys(TABLE), 'GET /events'];
  expect(named.toSorted()).toEqual(ROUTES.map(routeKey).toSorted());
});

const ASKERS = ROLES.flatMap((role) => STATES.map((state) => ({ role, state })));

describe.each(ASKERS)('$role, $state', ({ role, state }) => {
  const routes = ROUTES.filter((route) => titleOf(route) !== 'GET /events');

  const home = 'North Hospital';
  const settled = new Map<Owner, Belongings>();
  const seen = new WeakMap<Belongings, string>();
  const freshOf = async (owner: Owner): Promise<Belongings> => {
    const known = settled.get(owner);
    if (known !== undefined) return known;
    const about = {
      own: { role, state, home },
      neighbour: { role: 'patient', state: 'active', home },
      elsewhere: { role: 'patient', state: 'active', home: 'East Clinic' },
    } as const;
    const made = await settle(owner, about[owner]);
    settled.set(owner, made);
    seen.set(made, await seenBy(made));
    return made;
  };
  beforeAll(() => settled.clear());

  it.each(routes.map((route) => ({ route, title: titleOf(route) })))(
    "cannot reach other people's resources through $title",
    async ({ route }) => {
      const row = TABLE[titleOf(route) as keyof typeof TABLE];
      // Of the applicants, only a patient may leave a view: her answer about alert emails.
      const needsApproval =
        route.access === 'active' || (titleOf(route) === 'POST /views' && role !== 'patient');
      const isShut = needsApproval && state === 'pending';
      for (const owner of OWNERS) {
        const own = await freshOf('own');
        const others = [await freshOf('neighbour'), await freshOf('elsewhere')];
        served.services.calls.length = 0;
        const asked = await row.ask(await freshOf(owner), own);
        const reply = await served.ask({ ...asked, token: own.token });
        expect([owner, reply.status]).toEqual([owner, isShut ? 403 : row.status(owner, role)]);
        expectAnswer(reply, others, row, own);
        const after = await Promise.all(others.map(seenBy));
        const changes = !isShut && row.changes?.(owner, role) === true;
        for (const [i, each] of others.entries()) {
          const isChanged = after[i] !== seen.get(each);
          expect([each.name, isChanged]).toEqual([each.name, changes && each.name === owner]);
        }
        if (changes) settled.delete(owner);
        if (route.method === 'DELETE') settled.delete('own');
      }
    },
  );
});
