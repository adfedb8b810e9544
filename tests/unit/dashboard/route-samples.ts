import { encode, linkOf, toBase64Url, utf8 } from '#crypto';
import { API_PREFIX, ROUTES } from '#client/sdk';
import { STORE_CONTENT_TYPE } from '#node/api';
import { hexOf, type FakeServices, type Person } from './fake-services.ts';
import { transactionOf, type TestDashboard, type TestRequest } from './harness.ts';

export type Route = (typeof ROUTES)[number];

/** The block that `GET /store/:cid` asks for. */
export const SAMPLE_BLOCK = utf8('sealed bytes');
const SAMPLE_CID = String(linkOf('raw', SAMPLE_BLOCK));
const STORE_BODY = encode({ blocks: [{ codec: 'raw', bytes: SAMPLE_BLOCK }] });

const BODIES: Record<string, unknown> = {
  '/session/challenge': { person: hexOf('maria') },
  '/session': { person: hexOf('maria'), challenge: 'A'.repeat(43), signature: 'A'.repeat(86) },
  '/transactions': transactionOf('record.anchor', 'maria'),
  '/state': { keys: [hexOf('key')] },
  '/watch': { keys: [hexOf('key')], digest: hexOf('values') },
  '/directory': { lists: [{ list: hexOf('list') }], lines: 50 },
  '/duplicates': { patient: hexOf('maria') },
  '/log': { patient: hexOf('maria'), lanes: [{ writer: hexOf('alice'), from: 0, to: 7 }] },
  '/log/batch': {
    queries: [{ patient: hexOf('maria'), lanes: [{ writer: hexOf('alice'), from: 0, to: 7 }] }],
  },
  '/reports': { transactions: [transactionOf('access.report', 'maria').transaction] },
  '/log/tags': { patient: hexOf('maria'), tags: 'A'.repeat(10_923) },
  '/store/read': { cids: [SAMPLE_CID] },
  '/backups/blocks': { request: 'AAAA' },
  // The time at which a test's clock starts, as the fake node seals it.
  '/staff/report': { request: toBase64Url(utf8(String(Date.UTC(2026, 10, 22, 12))).toReversed()) },
  '/receipts': { patient: hexOf('maria'), headers: [SAMPLE_CID] },
  '/conversions': { access: hexOf('access') },
  '/identity/evaluations': { applicant: hexOf('pia'), blinded: [hexOf('point')] },
  '/key-answers': { request: hexOf('request') },
  '/releases': { ground: 'emergency', id: hexOf('emergency'), items: [{ record: hexOf('record'), slot: 0 }] },
  '/wraps': { lookup: hexOf('lookup'), kind: 'passphrase', box: 'AAAA', label: 'AAAA' },
  '/wraps/removal': { lookup: hexOf('lookup') },
  '/views': { view: hexOf('view'), box: 'AAAA' },
  '/advice': { grant: hexOf('grant'), note: hexOf('note'), box: 'AAAA', copy: 'AAAA' },
  '/advice/read': { grant: hexOf('grant') },
  '/gateway/requests': { box: 'AAAA' },
  '/gateway/answers': { answers: [] },
  '/copies': { archive: hexOf('team'), keyNumber: 1, box: 'AAAA', headers: [SAMPLE_CID] },
  '/copies/read': { archive: hexOf('team'), collected: [] },
  '/arrivals': { kind: 'list', team: hexOf('team'), keyNumber: 1, box: 'AAAA' },
  '/arrivals/read': { kind: 'list', teams: [hexOf('team')] },
  '/updates': { token: 'AAAA', sinceMs: 0 },
  '/mail': { address: 'maria@mail.example', topics: ['emergency'], language: 'en' },
  '/mail/confirmation': { code: '123456' },
  '/openid/callback': { query: '?code=a&state=b' },
  '/unlock': { lookup: hexOf('lookup') },
  '/unlock/recovered': { keys: hexOf('keys') },
  '/unlock/evaluations': { blinded: hexOf('blinded'), isNew: false },
};

/** A request that has the right shape for the route. */
export function sampleOf(route: Route): TestRequest {
  const parameters = {
    height: '7',
    cid: SAMPLE_CID,
    session: '0'.repeat(32),
    person: hexOf('maria'),
    view: hexOf('view'),
  };
  const path = `${API_PREFIX}${route.path.replace(/:([a-z]+)/, (_, name: keyof typeof parameters) => parameters[name])}`;
  if (route.path === '/store') {
    return { method: 'POST', path, body: STORE_BODY, headers: { 'content-type': STORE_CONTENT_TYPE } };
  }
  const json = BODIES[route.path];
  return route.method === 'POST' ? { method: 'POST', path, json } : { method: route.method, path };
}

/** The sample, with the person's signature if the route adds or removes a credential. */
export async function signedSampleOf(
  route: Route,
  served: TestDashboard,
  person: Person,
): Promise<TestRequest> {
  const sample = sampleOf(route);
  const needsSignature = route.method === 'POST' && route.path.startsWith('/wraps');
  return needsSignature ? { ...sample, json: await served.signed(person, sample.json as object) } : sample;
}

export function holdSampleBlock(services: FakeServices): void {
  services.blocks.set(SAMPLE_CID, SAMPLE_BLOCK);
}

/** The routes that respond at once. An event stream never ends, and is tested separately. */
export const FINITE_ROUTES = ROUTES.filter(({ path }) => path !== '/events');

/**
 * Whether the route responds with 404 without a mail server, an OpenID provider or a gateway. The tests of
 * those routes start one.
 */
export const needsOtherServer = ({ method, path }: Route): boolean =>
  path === '/gateway/answers' ||
  (method === 'POST' && path.startsWith('/mail')) ||
  ['/openid/authorization', '/openid/callback'].includes(path);

export function titleOf(route: Route): string {
  return `${route.method} ${route.path}`;
}
