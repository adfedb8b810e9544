import { toHex } from '#crypto';
import { ClientError } from '#client/sdk';
import type { NodeRefusal } from '#client/sdk';
import { institutionName, namesOf } from '../directory.ts';
import { proofAt } from '../record/proof.ts';
import type { ProofView } from '../record/proof.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { selfOf } from '../record/chart-access.ts';
import type { Self } from '../record/chart-access.ts';
import { auditLines, described } from './audit-entries.ts';
import type { AccessLine, AccessLines } from './audit-entries.ts';

/** What this node's proxy refused: the node's word, since it started. */
export interface RefusalLine {
  code: string;
  delegate: string;
  delegateName: string;
  firstMs: number;
  lastMs: number;
  count: number;
}

export interface AuditView extends AccessLines {
  refusals: RefusalLine[];
  proof: ProofView;
}

export async function audit(context: WorkerContext, { limit }: { limit: number }): Promise<AuditView> {
  const self = selfOf(context);
  const [{ height, ...lines }, refusals] = await Promise.all([
    auditLines(self, limit),
    self.client.audit.refusals(self.options),
  ]);
  return {
    ...lines,
    refusals: await refusalLines(self, refusals),
    proof: await proofAt(self.client, height, self.options),
  };
}

async function refusalLines(self: Self, refusals: readonly NodeRefusal[]): Promise<RefusalLine[]> {
  const own = toHex(self.patient);
  const mine = refusals.filter(({ about }) => about?.patient === own);
  const delegates = mine.flatMap(({ about }) => (about === null ? [] : [about.delegate]));
  const names = await namesOf(self.client, delegates, self.options);
  return mine
    .map(({ code, about, firstMs, lastMs, count }) => ({
      code,
      delegate: about?.delegate ?? '',
      delegateName: names.get(about?.delegate ?? '') ?? '',
      firstMs,
      lastMs,
      count,
    }))
    .toSorted((a, b) => b.lastMs - a.lastMs);
}

/** "I don't recognise this": what to show the institution, and whether an access can be stopped at once. */
export async function lineProof(
  context: WorkerContext,
  input: { position: number },
): Promise<{ line: AccessLine; signers: string[]; blockHash: string }> {
  const self = selfOf(context);
  const before = Number.isSafeInteger(input.position) ? input.position + 1 : 0;
  const { entries } = await self.client.audit.newest(self.patient, { ...self.options, limit: 1, before });
  const [line] = await described(self, entries);
  if (line?.position !== input.position) throw new ClientError('not-found', { what: 'line' });
  const block = await self.client.chain.block(line.height, self.options);
  const signers = block.signers.map((id) => institutionName(self.client, id));
  return { line, signers, blockHash: toHex(block.hash) };
}
