/** Real hosts behind a shaped upload, with transfers that take several times their timeout. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { NetworkMember } from '../../node/network/network.ts';
import { captureRejection, Mesh, randomBlock } from './mesh.ts';
import { ShapedLine } from './shaped-line.ts';
import { untilTrue } from '../until.ts';

const PROTOCOL = '/phr/size/1.0.0';
const TIMEOUT_MS = 2_000;
const lines = [new ShapedLine(), new ShapedLine()] as const;
let mesh: Mesh;

beforeAll(async () => {
  let members: NetworkMember[][] = [];
  const limits = { blockTimeoutMs: TIMEOUT_MS, requestTimeoutMs: TIMEOUT_MS };
  mesh = await Mesh.unconnected(
    2,
    (index) => ({ limits, members: () => members[index] ?? [] }),
    (network) =>
      network.handle(PROTOCOL, (_from, bytes) => Promise.resolve(Uint8Array.of(bytes.length & 255)), {
        requestBytesMax: 1 << 20,
        concurrentMax: 4,
      }),
  );
  const through = async (from: 0 | 1, to: 0 | 1): Promise<NetworkMember[]> => {
    const member = mesh.members[to]!;
    const relay = await lines[from].relayTo(lines[to], Number(member.addresses[0]!.split('/')[4]));
    return [mesh.members[from]!, { ...member, addresses: [relay] }];
  };
  members = [await through(0, 1), await through(1, 0)];
  await untilTrue(() => mesh.nodes.every(({ network }) => network.connected().length === 1));
});

afterAll(async () => {
  await mesh.stop();
  for (const line of lines) line.close();
});

const request = (bytes: number) =>
  mesh.node(0).network.request(mesh.node(1).id, PROTOCOL, new Uint8Array(bytes), { bytesMax: 8 });

it('a request and the blocks of two readers cross once, and votes overtake them', async () => {
  const blocks = [randomBlock(400_000), randomBlock(400_000)];
  await mesh.node(0).network.blocks.putMany(blocks);
  lines[0].mbitPerSecond = 2;
  const sent = (): number => lines[0].sentTo(lines[1]);
  const before = sent();
  const read = () => Promise.all(blocks.map(({ cid }) => mesh.node(1).network.blocks.get(cid)));
  const transfers = Promise.all([request(400_001), read(), read()]);

  await untilTrue(() => sent() - before > 300_000);
  const [sentBeforeVote, heard] = [sent(), Promise.withResolvers<number>()];
  mesh.node(1).network.direct.onMessage(() => heard.resolve(sent()));
  mesh.node(0).network.direct.send(mesh.node(1).id, Uint8Array.of(1));
  expect((await heard.promise) - sentBeforeVote).toBeLessThan(400_000);

  const [answer, first, second] = await transfers;
  expect(answer).toEqual(Uint8Array.of(400_001 & 255));
  for (const fetched of [first, second])
    expect(Buffer.concat(fetched).equals(Buffer.concat(blocks.map(({ bytes }) => bytes)))).toBe(true);
  expect(sent() - before).toBeLessThan(1.1 * 1_200_000);
});

it('a request that only trickles is cut off, whichever side notices first', async () => {
  lines[0].mbitPerSecond = 0.016;
  expect(await captureRejection(request(400_000))).toMatchObject({
    code: expect.stringMatching(/^(timeout|stream-closed)$/),
  });
  lines[0].mbitPerSecond = Number.POSITIVE_INFINITY;
});
