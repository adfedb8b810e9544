/** Every route against every kind of session, on a real node with its real services. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { DOMAIN, fromBase64Url, signTagged, toBase64Url, toHex, type PersonKeys } from '#crypto';
import { listItemKey, signTransaction, stateKeys } from '#consensus/ledger';
import { deviceAnswer, type PhrClient } from '#client/sdk';
import { API_PREFIX, credentialChangeDigest, directoryListKeys, ROUTES, sessionStatement } from '#node/api';
import { sampleOf, titleOf } from '../unit/dashboard/route-samples.ts';
import { FourNodes, pollUntilDefined } from './support/four-nodes.ts';

/** Maria is the patient whom the requests are about. Only she, her watch and her guardian have a link to her. */
const CIRCLE = ['maria', 'her watch', 'her guardian'];
const STRANGERS = ['patient', 'device', 'guardian'];
const CLINICIANS = ['doctor', 'staff'];
const PROFESSIONALS = [...CLINICIANS, 'researcher', 'auditor', 'administrator', 'outside administrator'];
const ACTIVE = [...CIRCLE, ...STRANGERS, ...PROFESSIONALS];
const APPROVED = [...ACTIVE, 'suspended'];
const UNSUSPENDED = [...ACTIVE, 'applicant'];
const SIGNED_IN = [...APPROVED, 'applicant'];
const EVERYBODY = [...SIGNED_IN, 'nobody', 'refused', 'erased'];
const ABOUT_MARIA = [...CIRCLE, ...PROFESSIONALS];

let nodes: FourNodes;
let hasFailed = true;
const accounts = new Map<string, PersonKeys>();
const tokens = new Map<string, string>();
const clients = new Map<string, PhrClient>();
const facts = { record: new Uint8Array(), height: 0 };
const id = (name: string): Uint8Array => accounts.get(name).id;

interface Variant {
  /** The sessions that get neither 401 nor 403. */
  allowed: readonly string[];
  json?: (session: string) => unknown;
  parameter?: () => string;
}

const state = (allowed: readonly string[], key: (session: string) => Uint8Array): Variant => ({
  allowed,
  json: (session) => ({ keys: [toHex(key(session))] }),
});
const STATE_READS: Record<string, Variant> = {
  'the rules': state(SIGNED_IN, () => stateKeys.rules()),
  'the own account': state(SIGNED_IN, (session) => stateKeys.person(id(session))),
  'an absent key': state(APPROVED, () => new Uint8Array(32)),
  'an absent key that depends on the own id': state(APPROVED, (session) => stateKeys.move(id(session))),
  'a doctor': state(APPROVED, () => stateKeys.person(id('doctor'))),
  'her account': state(ABOUT_MARIA, () => stateKeys.person(id('maria'))),
  'her device': state(ABOUT_MARIA, () => stateKeys.person(id('her watch'))),
  'her doctors': state(ABOUT_MARIA, () => stateKeys.custodians(id('maria'))),
  'her audit count': state(ABOUT_MARIA, () => stateKeys.auditCount(id('maria'))),
  'her audit line': state(ABOUT_MARIA, () => stateKeys.audit(id('maria'), 1)),
  'her record': state(ABOUT_MARIA, () => stateKeys.record(facts.record)),
  'her doctor’s patients': state(PROFESSIONALS, () => listItemKey('patients-of', id('alice'), 0)),
};
const asWatch = ({ allowed, json }: Variant): Variant => ({
  allowed,
  json: (session) => ({ ...(json(session) as object), digest: '0'.repeat(64) }),
});
const directory = (allowed: readonly string[], list: () => Uint8Array): Variant => ({
  allowed,
  json: () => ({ lists: [{ list: toHex(list()) }], lines: 5 }),
});
const logOf = (name: string) => ({
  patient: toHex(id(name)),
  lanes: [{ writer: toHex(id(name)), from: 0, to: 1 }],
});

/** A transaction that has expired, so that the ledger refuses whatever the node lets through. */
function expired(sender: string, kind: string, body: object): string {
  const { id: from, sign } = accounts.get(sender);
  const chainId = nodes.client(accounts.get(sender), 'north').chainId;
  const transaction = { version: 1, chainId, sender: from, nonce: 1e6, expiresAtHeight: 1, kind, body };
  return toBase64Url(signTransaction(nodes.backend, transaction, sign.secretKey));
}
const report = (sender: string): string =>
  expired(sender, 'access.report', { patient: id('maria'), records: [], action: 'search' });

/** A route is allowed to a list of sessions with its sample request, or has variants. */
const MATRIX: Record<string, readonly string[] | Record<string, Variant>> = {
  'GET /status': EVERYBODY,
  'GET /status/details': EVERYBODY,
  'GET /events': EVERYBODY,
  'GET /events/latest': EVERYBODY,
  'GET /genesis': EVERYBODY,
  'GET /local-codes': EVERYBODY,
  'GET /head': EVERYBODY,
  'GET /changes': EVERYBODY,
  'GET /institutions': EVERYBODY,
  'GET /openapi.json': EVERYBODY,
  'POST /session/challenge': EVERYBODY,
  // The sample's signature is false, and no session makes up for that.
  'POST /session': [],
  'GET /session/wrapping-key': SIGNED_IN,
  'GET /sessions': UNSUSPENDED,
  'DELETE /sessions': UNSUSPENDED,
  'DELETE /sessions/:session': UNSUSPENDED,
  'GET /openid': EVERYBODY,
  'DELETE /openid': EVERYBODY,
  'GET /openid/authorization': EVERYBODY,
  'POST /openid/callback': EVERYBODY,
  // Without a provider the list is empty. The tests of staff sign-in check who gets a real one.
  'GET /openid/refusals': ACTIVE,
  'GET /wraps': UNSUSPENDED,
  'POST /wraps': {
    'an own credential': {
      allowed: UNSUSPENDED,
      json: (session) =>
        signed(session, { lookup: toHex(id(session)), kind: 'passkey', box: 'AAAA', label: 'AAAA' }),
    },
  },
  'POST /wraps/removal': {
    'an own credential': {
      allowed: UNSUSPENDED,
      json: (session) => signed(session, { lookup: toHex(id(session)) }),
    },
  },
  'GET /views/:view': UNSUSPENDED,
  // An applicant may keep one small view.
  // Of the applicants, only a patient may leave a note.
  'POST /views': UNSUSPENDED.filter((name) => name !== 'applicant'),
  'GET /advice': ACTIVE,
  // Only the two parties of a share write notes, and only a team's people write arrivals.
  'POST /advice': [],
  'POST /advice/read': ACTIVE,
  // Only a team with an archive leaves copies, and only that archive collects them.
  'POST /copies': [],
  'POST /copies/read': [],
  'POST /arrivals': [],
  'POST /arrivals/read': ACTIVE,
  'GET /held': ACTIVE,
  // Only a team's members report to it, and only its leads remove a report.
  'POST /held': [],
  'POST /held/removal': [],
  'GET /gateway': ACTIVE,
  'POST /gateway/requests': ACTIVE,
  'POST /gateway/answers': ACTIVE,
  'GET /updates/token': ACTIVE,
  'POST /updates': EVERYBODY,
  'GET /mail': ACTIVE,
  'POST /mail': ACTIVE,
  'POST /mail/confirmation': ACTIVE,
  'DELETE /mail': ACTIVE,
  'POST /unlock': EVERYBODY,
  'POST /unlock/evaluations': EVERYBODY,
  'POST /unlock/recovered': EVERYBODY,
  'POST /transactions': {
    'an own transaction': { allowed: UNSUSPENDED, json: (session) => ({ transaction: report(session) }) },
    'an own objection': {
      allowed: SIGNED_IN,
      json: (session) => ({ transaction: expired(session, 'recovery.veto', { person: id('maria') }) }),
    },
    'Maria’s transaction': { allowed: ['maria'], json: () => ({ transaction: report('maria') }) },
  },
  'POST /reports': {
    'an own report': { allowed: ACTIVE, json: (session) => ({ transactions: [report(session)] }) },
    'Maria’s report': { allowed: ['maria'], json: () => ({ transactions: [report('maria')] }) },
  },
  'POST /state': STATE_READS,
  'POST /watch': Object.fromEntries(Object.entries(STATE_READS).map(([what, one]) => [what, asWatch(one)])),
  'POST /directory': {
    doctors: directory(ACTIVE, () => directoryListKeys.people(nodes.keysOf('north').id, 'doctor')),
    patients: directory(PROFESSIONALS, () => directoryListKeys.people(nodes.keysOf('north').id, 'patient')),
    'her events': directory(ABOUT_MARIA, () => directoryListKeys.acts(id('maria'))),
    'an administrator’s events': directory(PROFESSIONALS, () => directoryListKeys.acts(id('administrator'))),
  },
  'POST /duplicates': { hers: { allowed: ABOUT_MARIA, json: () => ({ patient: toHex(id('maria')) }) } },
  'POST /log': { hers: { allowed: ABOUT_MARIA, json: () => logOf('maria') } },
  'POST /log/batch': {
    'hers, after the own': {
      allowed: ABOUT_MARIA,
      json: (session) => ({ queries: [logOf(session), logOf('maria')] }),
    },
  },
  'POST /log/tags': {
    hers: { allowed: ABOUT_MARIA, json: () => ({ patient: toHex(id('maria')), tags: 'A'.repeat(10_923) }) },
  },
  // It is always about the caller's own patient.
  'GET /watched': UNSUSPENDED,
  'GET /ledger/:height': {
    'her record’s block': { allowed: ABOUT_MARIA, parameter: () => String(facts.height) },
  },
  'GET /chain/:height': PROFESSIONALS,
  'POST /store': ACTIVE,
  'GET /store/:cid': ACTIVE,
  'POST /store/read': ACTIVE,
  'POST /receipts': ACTIVE,
  // Each of these three answers only the sender of the request that it names, and is 404 for everybody else.
  'POST /conversions': ACTIVE,
  'POST /releases': ACTIVE,
  'POST /key-answers': ACTIVE,
  'GET /refusals': ACTIVE,
  'GET /backups': ['administrator'],
  'POST /backups/blocks': [],
  'POST /staff/report': [],
  'GET /clients': ACTIVE,
  'GET /identity/key': ACTIVE,
  'GET /identity/emergency-searches': ['auditor'],
  'GET /identity/untagged': ['administrator'],
  'GET /identity/untagged/count': ['administrator'],
  'POST /identity/evaluations': {
    'about a patient': {
      allowed: ['administrator'],
      json: () => ({ applicant: toHex(id('waiting')), blinded: [toHex(id('maria'))] }),
    },
  },
  // These end sessions, so they come last.
  'DELETE /people/:person/sessions': {
    'her doctor’s': { allowed: ['administrator'], parameter: () => toHex(id('alice')) },
  },
  'DELETE /session': SIGNED_IN,
};

const urlOf = (path: string): string =>
  `${nodes.plan.nodes.find(({ name }) => name === 'north').apiUrl}${path}`;

async function signIn(name: string): Promise<void> {
  const post = async (path: string, json: object) => {
    const headers = { 'content-type': 'application/json' };
    const answer = await fetch(urlOf(API_PREFIX + path), {
      method: 'POST',
      headers,
      body: JSON.stringify(json),
    });
    return await answer.json();
  };
  const keys = accounts.get(name);
  const person = toHex(keys.id);
  const { challenge } = await post('/session/challenge', { person });
  const { chainId, nodeId } = nodes.client(keys, 'north');
  const statement = sessionStatement(chainId, nodeId, keys.id, fromBase64Url(challenge));
  const signature = toBase64Url(signTagged(nodes.backend, DOMAIN.session, statement, keys.sign.secretKey));
  const { token } = await post('/session', { person, challenge, signature, toObject: true });
  expect(token, name).toBeTypeOf('string');
  tokens.set(name, token);
}

/** Adds the account's signature to a change of credentials. */
async function signed(name: string, change): Promise<object> {
  const keys = accounts.get(name);
  const init = { method: 'POST', headers: { 'content-type': 'application/json' } };
  const asked = await fetch(urlOf(`${API_PREFIX}/session/challenge`), {
    ...init,
    body: JSON.stringify({ person: toHex(keys.id) }),
  });
  const { challenge } = await asked.json();
  const { chainId, nodeId } = nodes.client(keys, 'north');
  const digest = credentialChangeDigest(
    { chainId, nodeId, person: keys.id },
    fromBase64Url(challenge),
    change,
  );
  const signature = toBase64Url(signTagged(nodes.backend, DOMAIN.credential, digest, keys.sign.secretKey));
  return { ...change, proof: { challenge, signature } };
}

beforeAll(async () => {
  nodes = await FourNodes.open('access-matrix', 23_300);
  const [first, second] = nodes.administrators('north');
  const join = async (name: string, role: string, approvers = [first, second]): Promise<void> => {
    const client = nodes.client(nodes.person(name), 'north');
    accounts.set(name, client.keys);
    clients.set(name, client);
    await client.people.register({ role, home: nodes.keysOf('north').id });
    for (const one of approvers) if ((await one.people.approve(client.keys.id)).remaining === 0) break;
  };
  for (const name of ['maria', 'her guardian', 'patient', 'guardian', 'erased']) await join(name, 'patient');
  for (const name of ['alice', 'suspended']) await join(name, 'doctor');
  await nodes.makeErasable(clients.get('erased'), 'person');
  for (const role of [...CLINICIANS, 'researcher', 'auditor']) await join(role, role);
  for (const name of ['applicant', 'refused']) await join(name, 'auditor', []);
  await join('waiting', 'patient', []);
  accounts.set('administrator', first.keys);
  accounts.set('outside administrator', nodes.administrators('east')[0].keys);
  accounts.set('nobody', nodes.person('nobody'));

  for (const [patient, doctor, device, guardian] of [
    ['maria', 'alice', 'her watch', 'her guardian'],
    ['patient', 'suspended', 'device', 'guardian'],
  ]) {
    const client = clients.get(patient);
    await first.care.assign(id(patient), id(doctor));
    await client.care.acceptAssignment(id(doctor));
    accounts.set(device, nodes.person(device));
    const answer = deviceAnswer(
      nodes.backend,
      { chainId: client.chainId, patient: id(patient) },
      accounts.get(device),
    );
    const months = [new Date().toISOString().slice(0, 7)];
    await client.care.enrolDevice({ ...answer, categories: ['vital-signs'], months });
    await first.guardians.propose({
      patient: id(patient),
      guardian: id(guardian),
      untilMs: Date.now() + 90 * DAY_MS,
    });
    await second.guardians.confirm(id(patient), id(guardian));
    await client.guardians.accept(id(guardian));
  }
  const allergy = { resourceType: 'AllergyIntolerance', code: { text: 'Penicillin' } };
  const { recordId, height } = await clients.get('maria').createResource(allergy);
  Object.assign(facts, { record: recordId, height });

  // These two keep the tokens that they had before.
  for (const name of ['refused', 'erased']) await signIn(name);
  await first.people.refuse(id('refused'), 'unknown here');
  await clients.get('erased').erasure.erasePerson(id('erased'));
  await first.people.suspend(id('suspended'), 'licence lapsed');
  await pollUntilDefined(() => nodes.status('north').height > height || undefined, 'the last block');
  for (const name of SIGNED_IN) await signIn(name);
});
afterAll(() => nodes?.close(hasFailed));

it('has a row for every route', () => {
  expect(Object.keys(MATRIX).toSorted()).toEqual(ROUTES.map(titleOf).toSorted());
});

it('gives a declined applicant and a suspended account the reason, although neither may fetch a block', async () => {
  const reasons = ['refused', 'suspended', 'erased', 'alice'].map((name) =>
    clients.get(name).people.decisionReason(),
  );
  expect(await Promise.all(reasons)).toEqual(['unknown here', 'licence lapsed', undefined, undefined]);
});

it('lets only the listed sessions through', async () => {
  const found: Record<string, string[]> = {};
  const expected: Record<string, string[]> = {};
  for (const [title, row] of Object.entries(MATRIX)) {
    const route = ROUTES.find((one) => titleOf(one) === title);
    const sample = sampleOf(route);
    const variants: Record<string, Variant> = Array.isArray(row) ? { '': { allowed: row } } : row;
    for (const [what, { allowed, json, parameter }] of Object.entries(variants)) {
      const path = parameter ? API_PREFIX + route.path.replace(/:[a-z]+/, parameter()) : sample.path;
      const isLetThrough = async (session: string): Promise<boolean> => {
        const value = (await json?.(session)) ?? sample.json;
        const headers = {
          ...(value && { 'content-type': 'application/json' }),
          ...(tokens.has(session) && { authorization: `Bearer ${tokens.get(session)}` }),
          ...sample.headers,
        };
        const body = value ? JSON.stringify(value) : sample.body;
        const answer = await fetch(urlOf(path), { method: route.method, headers, ...(body && { body }) });
        if (title === 'GET /events') await expectNoIds(answer);
        else await answer.arrayBuffer();
        expect(answer.status, `${title} ${what}, by ${session}`).not.toBe(500);
        return answer.status !== 401 && answer.status !== 403;
      };
      const through = await Promise.all(EVERYBODY.map(isLetThrough));
      found[`${title} ${what}`] = EVERYBODY.filter((_, at) => through[at]).toSorted();
      expected[`${title} ${what}`] = allowed.toSorted();
    }
  }
  expect(found).toEqual(expected);
  hasFailed = false;
});

/** The stream is public, so it may carry only counts and hashes. */
async function expectNoIds(stream: Response): Promise<void> {
  let text = '';
  for await (const chunk of stream.body) {
    text += Buffer.from(chunk).toString();
    if (text.includes('data:')) break;
  }
  expect(text).toContain('data:');
  for (const { id: account } of accounts.values()) expect(text).not.toContain(toHex(account));
}
