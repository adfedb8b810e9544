import { decode, expectList, toBase64Url, type Backend, type CID } from '#crypto';
import { API_PREFIX } from '#node/api';
import { BLOCK_REQUEST_LINKS_MAX, sealBlockRequest } from '#node/backup/block-request.ts';
import type { Config } from '#node/config';
import { nodeKeysOf, readNodeKeyFile } from '#node/node-key.ts';
import { forEachBlock } from '#storage';
import { localApiUrl } from '../../fetch-status.ts';
import type { BlockSupplier } from './records.ts';

const ANSWER_BYTES_MAX = 32 * 1024 * 1024;
/** The node itself gives up after a minute without progress, so this only has to allow for a slow line. */
const TIMEOUT_MS = 300_000;
/**
 * The number of consecutive failures after which the node is no longer called, so that the backup of an
 * unresponsive node still finishes.
 */
const FAILURES_MAX = 3;

/** Fetches blocks from the other members through the running node. Supplies nothing if the node does not answer. */
export function createNodeSupplier(config: Config, backend: Backend, signal: AbortSignal): BlockSupplier {
  const { root, lineage } = readNodeKeyFile(config.nodeKeyFile);
  const signer = { backend, keys: nodeKeysOf(backend, root, lineage) };
  const ask = async (cids: readonly CID[]): Promise<readonly unknown[]> => {
    const response = await fetch(`${localApiUrl(config)}${API_PREFIX}/backups/blocks`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ request: toBase64Url(sealBlockRequest(signer, cids)) }),
      signal: AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]),
      redirect: 'error',
    });
    const bytes = new Uint8Array(await response.arrayBuffer());
    return response.ok ? expectList(decode(bytes, ANSWER_BYTES_MAX), 1, cids.length, 'blocks') : [];
  };
  let failures = 0;
  return async (cids, store) => {
    for (const left = [...cids]; left.length > 0 && failures < FAILURES_MAX;) {
      const blocks = await ask(left.slice(0, BLOCK_REQUEST_LINKS_MAX)).catch(() => []);
      signal.throwIfAborted();
      failures = blocks.length === 0 ? failures + 1 : 0;
      await forEachBlock(left.splice(0, blocks.length).entries(), async ([i, cid]) => {
        const block = blocks[i];
        if (block instanceof Uint8Array) await store.put(cid, block);
      });
    }
  };
}
