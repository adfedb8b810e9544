import { expect, it, onTestFinished } from 'vitest';
import * as z from 'zod/mini';
import { errorSchema, ROUTES, type NodeStatus } from '#client/sdk';
import { responseSchemaOf } from '../../../../dashboard/api/schemas.ts';
import { startTestDashboard, transactionOf } from '../harness.ts';
import { personOf } from '../fake-services.ts';

/**
 * The fields that clients of release 0.1.0 accept in each response. Those clients reject any other field, so
 * never add to this list.
 */
const FIRST_RELEASE: Readonly<Record<string, string>> = {
  'GET /status':
    'node name version chainId network devnet height hash stateRoot timeMs round phase condition quorum reachable validators.id validators.name validators.self validators.connected validators.height mempool startedAtMs fork.height fork.evidence',
  'GET /genesis': 'genesis',
  'GET /head': 'header certificate',
  'GET /changes': 'changes.header changes.certificate changes.validators.id changes.validators.publicKey',
  'GET /institutions': 'header certificate proof institutions admissions',
  'POST /session/challenge': 'challenge expiresAtMs',
  'POST /session': 'token expiresAtMs',
  'GET /sessions':
    'sessions.id sessions.openedAtMs sessions.usedAtMs sessions.current sessions.browser sessions.system',
  'GET /wraps': 'wraps.lookup wraps.kind wraps.label wraps.createdAtMs',
  'POST /unlock': 'box',
  'POST /transactions': 'hash height',
  'POST /state': 'header certificate proof',
  'GET /ledger/:height': 'block certificate',
  'GET /chain/:height': 'blocks.block blocks.certificate',
  'POST /store': 'cids',
  'POST /receipts': 'receipts.node receipts.signature',
  'POST /conversions': 'answers refusals.node refusals.code',
  'POST /releases': 'answers refusals.node refusals.code',
  'GET /refusals':
    'refusals.access refusals.code refusals.about.grant refusals.about.patient refusals.about.delegate refusals.firstMs refusals.lastMs refusals.count',
  'GET /backups': 'backups.createdAtMs backups.height backups.bytes backups.verifiedAtMs backups.isWhole',
  'GET /identity/key': 'publicKey signature',
  'POST /identity/evaluations': 'answers.node answers.evaluated answers.proof refusals.node refusals.code',
};

interface JsonSchema {
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly items?: JsonSchema;
  readonly anyOf?: readonly JsonSchema[];
}

/** Dotted paths of the innermost fields of a schema. */
function fieldsOf({ properties, items, anyOf }: JsonSchema, path: readonly string[] = []): string[] {
  const inner = items ?? anyOf?.[0];
  if (inner !== undefined) return fieldsOf(inner, path);
  if (properties === undefined) return [path.join('.')];
  return Object.entries(properties).flatMap(([name, schema]) => fieldsOf(schema, [...path, name]));
}

// The server validates every response against its route's schema, so the schema bounds what it can send.
it.each(Object.entries(FIRST_RELEASE))('%s has only the fields of release 0.1.0', (key, fields) => {
  const route = ROUTES.find(({ method, path }) => `${method} ${path}` === key)!;
  // These fields are sent only on request, and release 0.1.0 never requests them. `isFormer` is sent only for
  // sign-in methods (checked by hardening.test.ts), and a limit only when the request has a `purpose`.
  const onRequest: Record<string, string> = {
    'POST /transactions': ' state.certificate state.header state.proof',
    'POST /receipts': ' offer',
    'POST /unlock': ' isFormer',
    // Sent only to the node's own pages.
    'GET /wraps': ' wraps.isTemporary',
    'POST /identity/evaluations': ' refusals.limit.max refusals.limit.name refusals.limit.untilMs',
  };
  const expected = fields + (onRequest[key] ?? '');
  expect(fieldsOf(z.toJSONSchema(responseSchemaOf(route)!)).toSorted()).toEqual(
    expected.split(' ').toSorted(),
  );
});

it('an error has only the fields of release 0.1.0', () => {
  const fields = ['code', 'message', 'safe', 'action', 'facts'].map((name) => `error.${name}`);
  expect(fieldsOf(z.toJSONSchema(errorSchema))).toEqual(fields);
});

it('GET /status leaves out every later field, and GET /status/details has them all', async () => {
  const served = await startTestDashboard();
  onTestFinished(() => served.dashboard.stop());
  const { copies, ...basic } = served.services.statusWith(4, { fork: { height: 7, evidence: 'AA' } });
  const details: NodeStatus = {
    ...basic,
    validators: basic.validators.map((validator) => ({ ...validator, rules: 2, release: '0.2.0' })),
    copies,
    rules: { inForce: 1, known: 2, next: null, coming: 2 },
    othersAheadMs: 12,
    lost: ['journal'],
    joining: { part: 'state', done: 1, all: 2 },
  };
  served.services.current = details;
  expect((await served.ask({ path: '/api/v1/status' })).json()).toEqual(basic);
  expect((await served.ask({ path: '/api/v1/status/details' })).json()).toEqual(details);
});

it.each([
  [5, ['hash', 'height']],
  [6, ['hash', 'height', 'state']],
])('a client of rules version %i gets %j for a transaction', async (rules, fields) => {
  const [served, maria] = [await startTestDashboard(), personOf('maria')];
  onTestFinished(() => served.dashboard.stop());
  served.services.addAccount(maria);
  const reply = await served.ask({
    method: 'POST',
    path: '/api/v1/transactions',
    token: await served.signIn(maria),
    headers: { accept: `application/json, application/vnd.phr.rules-${rules}` },
    json: transactionOf('access.report', 'maria'),
  });
  expect(Object.keys(reply.json<object>())).toEqual(fields);
});
