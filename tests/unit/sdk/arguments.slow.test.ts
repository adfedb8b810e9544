/**
 * Makes a newcomer's mistakes in every call that the package declares. If a new call or option fails here, add it to
 * the tables in client/checked/.
 */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { inspect } from 'node:util';
import { afterAll, describe, expect, it, vi } from 'vitest';
import { createNativeBackend } from '#crypto/native';
import { createTestNetwork } from '#testing/index.ts';
import * as sdk from '../../../client/checked/index.ts';
import { directoryStore } from '../../../client/node.ts';
import { nowOf } from '../../../client/sdk/network/environment.ts';
import { allowedWordsTable } from './support/allowed-words.ts';
import { openClinic } from './support/clinic.ts';
import { readPublicCalls, type Field, type PublicCall, type Shape } from './support/public-calls.ts';

const SECRET = 'Rossi';
const backend = await createNativeBackend();
const { network, maria: plain, bob } = await openClinic();
const patient = plain.keys.id;
const INIT = {
  baseUrl: 'http://node.test',
  genesis: network.genesisBytes,
  nodeId: sdk.toHex(plain.nodeId),
  backend,
  keys: plain.keys,
  clock: { now: () => network.timeMs },
};
const maria = sdk.createClient({ ...INIT, fetch: network.fetchOf() });
const resource = { resourceType: 'AllergyIntolerance', code: { text: 'Penicillin' } };
await maria.chart().create(resource);
await maria.chart().addDocument(new Uint8Array(100), { title: 'Scan', mediaType: 'image/png', isFile: true });
const [{ hit }] = (await maria.chart().search()).entries;
const exported = await maria.chart().export();

/** The generated calls reach no node, so they change nothing. */
const noNetwork = (): Promise<never> => Promise.reject(new Error('no network'));
vi.stubGlobal('fetch', noNetwork);
const offline = sdk.createClient({ ...INIT, fetch: noNetwork });
afterAll(async () => {
  await offline.stop();
  vi.unstubAllGlobals();
});

const OWNERS: Record<string, object> = {
  '': sdk,
  stateKeys: sdk.stateKeys,
  PhrClient: offline,
  Chart: offline.chart({ patient }),
  ChartExport: exported,
  ProvenValues: await maria.read([sdk.stateKeys.person(patient)]),
  StoredFile: await maria.chart().openFile((await exported.listFiles())[0]),
};
const titleOf = ({ owner, name }: PublicCall): string => `${owner}.${name}`.replace(/^(?:PhrClient)?\./, '');

/** Mistakes that are not refused as `input-invalid`, by `call path: mistake`. Each is older than the checks. */
const EXCEPTIONS: readonly (readonly [why: string, pattern: RegExp])[] = [
  ['a question about any value', /^(?:isLedgerRefusal|account\.isRecoveryCode) /],
  ['`genesis-malformed`', /^\w+ (?:init\.)?genesis(?:Bytes)?:/],
  ['`key-invalid`', /^(?:derivePersonKeys|recoveries\.regainWith) root: hex/],
  ['the errors of a parser', /^parse(?:Resource|LocalCodes) \w+: (?:hex|number|Date|object)/],
  [
    'a string is iterated too',
    /^(?:care\.startGeneration categories|records\.canWrite #1\.months): one item/,
  ],
  [
    'the call needs less than its type',
    /^records\.(?:canWrite #1\.months|disclosed disclosure\.recipient|prepareSearches options|lookAhead #1\.known): (?:omitted|null)/,
  ],
  ['the call needs less than its type', /^readDeviceAnswer init\.nowMs: (?:omitted|null|Date)/],
  [
    'a number that is only compared',
    /^(?:news\.markSeen list\.untilMs|restarts\.dismiss #0\.term|consortium\.olderClients version|audit\.newest #1\.limit): Date/,
  ],
  [
    'plain options that are no object are ignored',
    /^(?:records\.prepareSearches|worklist\.beforeDischarge) options(?:: |\.known)/,
  ],
  ['the call needs less than its type', /^guardians\.otherName guardianship\.createdBy: (?:omitted|null)/],
  ['a number is converted', /^utf8 text: number/],
];
/** Types whose properties are not all checked: results of earlier calls, and values with a validator of their own. */
const CHECKED_AS_A_WHOLE =
  /^(?:Backend|PersonKeys|Vault|Hit|ProfileInit|PhrClient|OwnerWriterClient|VerifiedAudit|AuditRange|EnrolmentCode)$/;
const RESULT_PARAMETERS =
  /^(?:profiles\.of|sharing\.(?:refusal|message|refuseRequest)|worklist\.acknowledge|teams\.approve)$/;

const SAMPLES: Record<string, () => unknown> = {
  AbortSignal: () => new AbortController().signal,
  Backend: () => backend,
  Blob: () => new Blob(['text']),
  Chart: () => offline.chart(),
  CID: () => ({ multihash: {} }),
  PublicKeys: () => plain.keys.publicKeys,
  Hit: () => hit,
  SignatureKeyPair: () => plain.keys.sign,
  Map: () => new Map(),
  PhrClient: () => offline,
  OwnerWriterClient: () => offline,
  Vault: sdk.emptyVault,
};
const TEXTS: Record<string, string> = {
  first: '2026-01',
  last: '2026-02',
  protocol: 'ABC-1',
  nodeId: INIT.nodeId,
};
const membersOf = (shape: Shape): readonly Shape[] => (shape.kind === 'union' ? shape.members : [shape]);
const mainOf = (shape: Shape): Shape => membersOf(shape).find(({ kind }) => kind !== 'null') ?? shape;

/** A value of the declared type, with a Buffer for bytes and an extra property in each object. */
function sampleOf({ name, shape }: Pick<Field, 'name' | 'shape'>, withOptional = false): unknown {
  const main = mainOf(shape);
  if (main.kind === 'literal') return main.value;
  if (main.kind === 'list') return [sampleOf({ name, shape: main.item })];
  if (main.kind !== 'object') {
    const samples = {
      bytes: Buffer.alloc(32, 1),
      string: TEXTS[name] ?? 'a',
      number: name === 'patienceMs' ? 0 : 1,
      boolean: true,
    };
    return { ...samples, function: name === 'fetch' ? noNetwork : () => undefined, any: {}, null: null }[
      main.kind
    ];
  }
  if (main.name in SAMPLES) return SAMPLES[main.name]();
  const fields = main.fields.filter((one) => !one.isOptional || (withOptional && one.shape.kind !== 'any'));
  return { extra: 1, ...Object.fromEntries(fields.map((one) => [one.name, sampleOf(one)])) };
}

/** The wrong values for a field. An optional one may still get null, and a value that JavaScript converts. */
function mistakesIn({ name, shape, isOptional }: Field): [label: string, value: unknown][] {
  const kinds = new Set(
    membersOf(shape).map((one) => (one.kind === 'literal' ? typeof one.value : one.kind)),
  );
  const main = mainOf(shape);
  if (kinds.has('any') || (main.kind === 'object' && main.name === 'CallOptions')) return [];
  const isOnly = (kind: string): boolean => [...kinds].every((one) => one === kind || one === 'null');
  const candidates: [boolean, string, unknown][] = [
    [true, 'Promise', Promise.resolve(SECRET)],
    [!isOptional, 'omitted', undefined],
    [!isOptional && !kinds.has('null'), 'null', null],
    [isOnly('bytes'), 'hex', sdk.toHex(patient)],
    [isOnly('bytes'), 'object', { id: patient }],
    [isOnly('string'), 'bytes', sdk.utf8(SECRET)],
    [isOnly('string') && !isOptional, 'number', 7],
    [isOnly('number') && !isOptional, 'Date', new Date()],
    [isOnly('number') || isOnly('function') || isOnly('object'), 'text', SECRET],
    [isOnly('list'), 'one item', main.kind === 'list' && sampleOf({ name, shape: main.item })],
    [isOnly('list') && !isOptional, 'missing item', [undefined]],
  ];
  return candidates.flatMap(([applies, label, value]) => (applies ? [[label, value]] : []));
}

/** Each mistake in a parameter or in one of its properties, with everything else correct. */
function* wrongCalls(
  call: PublicCall,
): Generator<{ path: string; label: string; name: string; args: unknown[] }> {
  const args = call.parameters.map((one) => sampleOf(one));
  for (const [i, parameter] of call.parameters.entries()) {
    const { name, shape } = parameter;
    const path = name || `#${i}`;
    for (const [label, value] of mistakesIn(parameter))
      yield { path, label, name, args: args.with(i, value) };
    const main = mainOf(shape);
    // An entry or a file comes in several forms, which the call tells apart.
    const isOneForm =
      (membersOf(shape).every(({ kind }) => kind === 'object') && name !== 'file') || shape.kind === 'object';
    if (main.kind !== 'object' || !isOneForm || CHECKED_AS_A_WHOLE.test(main.name)) continue;
    if (i === 0 && RESULT_PARAMETERS.test(titleOf(call))) continue;
    for (const field of main.fields)
      for (const [label, value] of mistakesIn(field)) {
        const wrong = { ...(args[i] as object), [field.name]: value };
        yield { path: `${path}.${field.name}`, label, name: field.name, args: args.with(i, wrong) };
      }
  }
}

/** The error of a call, or a text if it fails at another time than its type says. */
async function errorOf({ owner, name, timing }: PublicCall, args: unknown[]): Promise<unknown> {
  const target = OWNERS[owner] ?? offline[owner.replace('PhrClient.', '')];
  let result;
  try {
    result = target[name](...args);
  } catch (error) {
    return timing === 'sync' ? error : 'threw instead of rejecting';
  }
  if (timing === 'sync') return result instanceof Promise ? 'returned a promise' : undefined;
  return await (timing === 'stream' ? result.next() : result).then(
    () => undefined,
    (error: unknown) => error,
  );
}

describe('every public call', () => {
  const calls = readPublicCalls();

  it('is found in the types', () => {
    expect(calls.length).toBeGreaterThan(500);
    expect(calls.map(titleOf)).toEqual(
      expect.arrayContaining([
        'connect',
        'care.patients',
        'Chart.search',
        'StoredFile.pieces',
        'stateKeys.person',
      ]),
    );
  });

  it('refuses a forgotten or mistyped argument by its name, without quoting it', async () => {
    const faults: string[] = [];
    const used = new Set<RegExp>();
    for (const call of calls)
      for (const { path, label, name, args } of wrongCalls(call)) {
        const title = `${titleOf(call)} ${path}: ${label}`;
        const [, exception] = EXCEPTIONS.find(([, pattern]) => pattern.test(title)) ?? [];
        if (exception !== undefined) {
          used.add(exception);
          continue;
        }
        const error = await errorOf(call, args);
        const isRefused =
          error instanceof Error && error.code === 'input-invalid' && error.message.includes(name);
        if (!isRefused || inspect([error.message, error.facts, error.cause]).includes(SECRET))
          faults.push(`${title} -> ${String(error)}`);
      }
    expect(faults).toEqual([]);
    expect(EXCEPTIONS.filter(([, pattern]) => !used.has(pattern))).toEqual([]);
  });

  it('has its allowed words in the reference (if not, run this file with --update)', async () => {
    const path = new URL('../../../docs/SDK-REFERENCE.md', import.meta.url);
    const table = allowedWordsTable(calls.map((call) => [titleOf(call), call]));
    const page = readFileSync(path, 'utf8').replace(/^\| arguments \| words \|$[^]*/m, () => table);
    await expect(page).toMatchFileSnapshot(fileURLToPath(path));
  });

  it('lets every value of the declared types through', async () => {
    const faults: string[] = [];
    for (const call of calls)
      for (const withOptional of [false, true]) {
        const args = call.parameters.map((one) =>
          one.isOptional && !withOptional ? undefined : sampleOf(one, withOptional),
        );
        const error = await errorOf(call, args);
        if (typeof error === 'string' || error?.facts?.argument !== undefined)
          faults.push(`${titleOf(call)} -> ${inspect(error, { depth: 0 })}`);
      }
    expect(faults).toEqual([]);
  });
});

it('lists the same files for the entries of a search as for an export', async () => {
  const { entries } = await maria.chart().search({ type: 'DocumentReference' });
  expect(sdk.listAttachedFiles(entries)).toEqual(await exported.listFiles());
  expect(sdk.listAttachedFiles(entries)).toMatchObject([{ title: 'Scan', size: 100 }]);
});

it('says what is wrong with an argument', async () => {
  await expect(maria.care.patients()).rejects.toMatchObject({
    name: 'ClientError',
    message: 'input-invalid: doctor must be an id of 32 bytes',
    facts: { argument: 'doctor' },
  });
  await expect(maria.chart().history(maria.chart().create(resource))).rejects.toThrow('await it first');
  await expect(maria.records.openAll([{ recordId: patient }])).rejects.toThrow('hits[0].patient must be');
});

it.each<[string, () => Promise<unknown>]>([
  [
    'checkpoint.lists.key',
    () => offline.checkpoints.hits({ patient, lists: { key: 7 } }, { list: 'key', since: [] }),
  ],
  [
    'letter.partOf',
    () =>
      offline.sharing.grant({
        patient,
        delegate: patient,
        categories: [],
        expiresAtMs: 1,
        letter: { partOf: 7 },
      }),
  ],
  ['act.body.patient', () => offline.teams.approve({ kind: 'card.set', body: {} })],
  ['item.records', () => offline.worklist.acknowledge({ patient, mayAcknowledge: true })],
  ['next.seal', () => offline.rotation.rotate({ ...plain.keys, seal: undefined })],
])('names %s, which is nested in an argument', async (argument, call) => {
  await expect(call()).rejects.toMatchObject({ code: 'input-invalid', facts: { argument } });
});

it.each<[string, () => Promise<unknown>]>([
  [
    'reason must be one of ETREAT, BTG, DISASTER',
    () => offline.emergencies.request({ patient, reason: 'unconscious', text: 'Found', lifetimeMs: 1 }),
  ],
  ['verdict must be one of justified, not-justified', () => offline.emergencies.review(patient, 'fine')],
  ['job must be one of clinician', () => offline.teams.addMembers(patient, [], { job: 'nurse' })],
  ['role must be one of patient', () => offline.people.register({ role: 'nurse', home: patient })],
  [
    'role must be one of patient',
    () => sdk.createAccount({ ...INIT, node: INIT.baseUrl, role: 'nurse', profile: {} }),
  ],
  ['reason must be one of death', () => offline.cards.close(patient, { reason: 'died', survivor: null })],
  ['action must be one of open', () => offline.records.report(patient, [patient], 'read')],
])('lists the words that the ledger allows: %s', async (message, call) => {
  await expect(call()).rejects.toThrow(message);
});

it.each<[string, () => unknown]>([
  ['first', () => sdk.monthsBetween('2026-13', '2027-01')],
  ['last', () => sdk.monthsBetween('2026-02', '2026-01')],
  ['study.protocol', () => sdk.studyPurpose({ protocol: 'none', title: 'Sleep' })],
  ['study.title', () => sdk.studyPurpose({ protocol: 'ABC-1', title: 'a'.repeat(81) })],
])('names %s in the RangeError that releases document', (argument, call) => {
  expect(call).toThrow(RangeError);
  expect(call).toThrow(
    expect.objectContaining({ code: 'input-invalid', facts: expect.objectContaining({ argument }) }),
  );
});

it('accepts a function that implements an interface, but not the factory of one', () => {
  expect(nowOf(sdk.createClient({ ...INIT, clock: Date }))).toBeCloseTo(Date.now(), -5);
  expect(() => sdk.createClient({ ...INIT, offlineStore: directoryStore })).toThrow('offlineStore must be');
});

it('checks the charts that other calls return, and the other entries of the package', async () => {
  const share = { delegate: bob.keys.id, categories: ['allergy'], expiresAtMs: network.timeMs + 60_000 };
  await expect((await maria.chart().viewShare(share)).search(null)).rejects.toThrow(
    'query must be an object',
  );
  await expect(createTestNetwork({ backend: createNativeBackend() })).rejects.toThrow('backend must be');
  expect(() => directoryStore()).toThrow('directory must be a string');
});

it('refuses null for the limits of one measure', async () => {
  await expect(offline.alerts.setLimits(patient, { limits: { '8867-4': null } })).rejects.toMatchObject({
    code: 'input-invalid',
    facts: { what: 'limits' },
  });
});

it('keeps what worked by accident', async () => {
  const person = await plain.people.find(patient);
  expect(await Promise.all([patient, Buffer.from(patient), [...patient]].map(maria.people.find))).toEqual([
    person,
    person,
    person,
  ]);
  expect(await maria.people.find(patient, { signal: null, timeoutMs: '5000', comment: 'x' })).toEqual(person);
  expect(await maria.profiles.of({ profile: null })).toBeUndefined();
  const query = { patient, categories: new Set(['allergy']), keywords: '*', limit: null };
  expect((await maria.records.search({ ...query, sinceMs: new Date(0) })).hits).not.toEqual([]);
  expect((await maria.records.search({ ...query, sinceMs: new Date(network.timeMs + 1) })).hits).toEqual([]);
  expect(() => sdk.createClient({ ...INIT, genesis: 'file' })).toThrow(
    expect.objectContaining({ code: 'genesis-malformed' }),
  );
});

it('has the members of a plain client, and keeps its clock', () => {
  expect(Object.keys(maria)).toEqual(Object.keys(plain));
  expect(Object.keys(maria.chart())).toEqual(Object.keys(plain.chart()));
  expect(maria.keys).toBe(INIT.keys);
  expect(nowOf(maria)).toBe(network.timeMs);
});
