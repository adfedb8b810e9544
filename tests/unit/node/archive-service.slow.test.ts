/** The copies that a node refuses to keep for an archive. */
import { beforeAll, expect, it } from 'vitest';
import { deriveCompartment, linkOf, sealRecord, utf8, writerKit } from '#crypto';
import { COPY_BYTES_MAX } from '#node/api';
import { ArchiveService, createNodeServices, ServiceError } from '#node/services';
import { StorageError } from '#storage';
import { id32 } from '../ledger/consortium.ts';
import { openHospital, type Hospital } from '../sdk/support/archive.ts';

let hospital: Hospital;
let archive: Uint8Array;
let doctor;
let office;
let sealed;
beforeAll(async () => {
  hospital = await openHospital();
  office = await hospital.openOffice();
  archive = office.archive.id;
  ({ doctor } = await hospital.openWard(office.archive));
  const { backend, chainId } = hospital.network;
  const { id, sign } = doctor.keys;
  const compartment = deriveCompartment(backend, id32('seed'), {
    category: 'laboratory',
    generation: 0,
    period: '2026-11',
  });
  sealed = await sealRecord(backend, {
    chainId,
    recordId: id32('record'),
    patient: id32('patient'),
    sequence: 0,
    previous: null,
    writer: { id, secretKey: sign.secretKey },
    slots: [writerKit(backend, compartment, id, 0)],
    plaintext: new Uint8Array(1_100_000),
  });
});

const refusing = (code) => () => {
  throw new ServiceError(code);
};
/** The body's blocks are raw, and the list of them is not. */
const isLeaf = (cid) => cid.code === linkOf('raw', utf8('')).code;

it.each([
  ['a valid copy', 'kept', {}],
  ['another team’s archive', 'forbidden', { copy: { archive: id32('other') } }],
  ['an institution that it does not serve', 'forbidden', { init: { keepsCopiesOf: () => false } }],
  ['a box beyond the limit', 'too-large', { copy: { box: new Uint8Array(COPY_BYTES_MAX) } }],
  ['blocks larger than their header says', 'too-large', { leaf: () => new Uint8Array(COPY_BYTES_MAX) }],
  ['a block that nobody has', 'block-unavailable', { leaf: () => undefined }],
  ['a header that is none', 'malformed', { header: utf8('junk') }],
  ['a used-up quota', 'quota-reached', { requireRoom: refusing('quota-reached') }],
  ['a full disk', 'storage-full', { init: { requireDisk: refusing('storage-full') } }],
])('%s: %s', async (_case, outcome, { copy, init, leaf, header = sealed.header, requireRoom = () => {} }) => {
  const { network } = hospital;
  const link = linkOf('dag-cbor', header);
  const blocks = new Map([...network.blocks, [String(link), header]]);
  for (const { cid, bytes } of sealed.blocks) blocks.set(String(cid), leaf && isLeaf(cid) ? leaf() : bytes);
  let result = 'nothing';
  const service = new ArchiveService({
    store: { requireRoom, add: () => (result = 'kept') },
    get: (key) => network.state.get(key),
    head: () => ({ height: network.height, timeMs: network.timeMs }),
    keepsCopiesOf: () => true,
    block: (cid) => Promise.resolve(blocks.get(String(cid))),
    requireDisk: () => Promise.resolve(),
    ...init,
  });
  const sent = { archive, keyNumber: 1, box: utf8('box'), headers: [link], ...copy };
  await service.keep(doctor.keys.id, sent).catch(({ code }) => (result = code));
  expect(result).toBe(outcome);
});

it.each([
  ['room', 'kept', () => Promise.resolve()],
  ['no room', 'storage-full', () => Promise.reject(new StorageError('disk-full'))],
])('a node whose disk has %s: %s', async (_case, outcome, require) => {
  const { network } = hospital;
  let result = 'nothing';
  const { archives } = createNodeServices({
    nodeId: doctor.nodeId,
    application: {
      state: network.state,
      head: () => ({ height: network.height, time: network.timeMs }),
      onCommit() {},
    },
    network: { blocks: { getLocal: async (cid) => network.blocks.get(String(cid)) } },
    retention: { seen() {} },
    archiveCopies: { add: () => (result = 'kept') },
    disk: { require },
    backfill: {},
    oracle: {},
  } as never);
  const sent = { archive, keyNumber: 1, box: utf8('box'), headers: [] };
  await archives.keep(doctor.keys.id, sent).catch(({ code }) => (result = code));
  expect(result).toBe(outcome);
});

it('hands copies to the archive’s lead, and not to its other members or to a writer', () => {
  const service = new ArchiveService({
    store: { delete() {}, page: () => [] },
    get: (key) => hospital.network.state.get(key),
  });
  const collect = ({ keys }) => service.collect(keys.id, { archive, after: undefined, collected: [] });
  expect(collect(office.clerk)).toEqual([]);
  for (const other of [office.deputy, doctor]) expect(() => collect(other)).toThrow('forbidden');
});
