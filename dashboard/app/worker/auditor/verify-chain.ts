import { toHex } from '#crypto';
import { ChainReplay, ClientError, type CallOptions } from '#client/sdk';
import { callerOf, type WorkerContext } from '../rpc/context.ts';

/** The result of verifying the chain, for the page. */
export interface ChainReport {
  /** False if the chain is too long for a browser to replay. The report then covers only its start. */
  isWhole: boolean;
  blocks: number;
  transactions: number;
  height: number;
  hash: string;
  stateRoot: string;
  timeMs: number;
  signersMin: number;
  signersMax: number;
  validators: number;
  quorum: number;
  laterRounds: number;
  nodes: NodeReport[];
  /** How long verification took in this browser. */
  tookMs: number;
}

/** One institution's activity according to the certificates. */
export interface NodeReport {
  id: string;
  name: string;
  /** Blocks that carry its signature. */
  signed: number;
  proposed: number;
  /** The newest block with its signature; 0 when there is none. */
  lastSigned: number;
  /** Its latest signed height as received by the user's node; null if there is none. */
  heard: number | null;
  isConnected: boolean;
  isSelf: boolean;
}

async function isReplayed(replay: ChainReplay, options: CallOptions): Promise<boolean> {
  try {
    await replay.catchUp(options);
    return true;
  } catch (error) {
    if (error instanceof ClientError && error.code === 'input-invalid') return false;
    throw error;
  }
}

/** Replays the ledger, and reports the result and what each current member signed. */
export async function replayAndReport(context: WorkerContext): Promise<ChainReport> {
  const { client, options } = callerOf(context);
  const startMs = performance.now();
  const replay = new ChainReplay(client);
  const [isWhole, status] = await Promise.all([isReplayed(replay, options), client.status(options)]);
  const { report } = replay;
  const validators = (await client.consortium.roster(options)).filter(({ isMember }) => isMember);
  const nodes = validators.map(({ id, name }): NodeReport => {
    const text = toHex(id);
    const reported = status.validators.find((one) => one.id === text);
    const { count = 0, last = 0 } = report.signed.get(text) ?? {};
    return {
      id: text,
      name,
      signed: count,
      proposed: report.proposed.get(text) ?? 0,
      lastSigned: last,
      heard: reported?.height ?? null,
      isConnected: reported?.connected ?? false,
      isSelf: reported?.self ?? false,
    };
  });
  return {
    isWhole,
    blocks: report.blocks,
    transactions: report.transactions,
    height: report.height,
    hash: toHex(report.hash),
    stateRoot: toHex(report.stateRoot),
    timeMs: report.timeMs,
    signersMin: report.signersMin,
    signersMax: report.signersMax,
    validators: validators.length,
    quorum: status.quorum,
    laterRounds: report.laterRounds,
    nodes,
    tookMs: Math.round(performance.now() - startMs),
  };
}
