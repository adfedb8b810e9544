import { equalBytes, toHex, type Backend } from '#crypto';
import { encodeGenesis, type Genesis } from '#consensus/ledger';
import { ClientError, createClient } from '#client/sdk';
import type { Config } from '#node/config';
import { nodeKeysOf, readNodeKeyFile } from '#node/node-key.ts';
import { localApiUrl } from '../../fetch-status.ts';
import { ADMINISTRATORS_ADVISED } from '../../membership/institution-entry.ts';
import { okDiagnostic, type Diagnostic } from './diagnostic.ts';

const TIMEOUT_MS = 5_000;

/** Compares the node's key with the ledger's, and counts the institution's administrators. The node must be running. */
export async function diagnoseMembership(
  config: Config,
  genesis: Genesis,
  backend: Backend,
): Promise<Diagnostic[]> {
  const { root, lineage } = readNodeKeyFile(config.nodeKeyFile);
  const keys = nodeKeysOf(backend, root, lineage);
  const client = createClient({
    baseUrl: localApiUrl(config),
    backend,
    genesis: encodeGenesis(genesis),
    nodeId: toHex(keys.id),
    members: 'trust-node',
  });
  const roster = await client.consortium.roster({ timeoutMs: TIMEOUT_MS }).catch((error: unknown) => {
    if (error instanceof ClientError) return [];
    throw error;
  });
  const own = roster.find(({ id }) => equalBytes(id, keys.id));
  if (own === undefined)
    return [{ part: 'admins', state: 'skipped', text: 'the node cannot show its entry on the ledger' }];
  const wrongKey: Diagnostic = {
    part: 'member',
    state: 'failed',
    text: "this node's ledger names another key for this institution",
    mend: 'Keep the old key until "phr member finish". Then rename node.key.next to node.key and restart the node.',
  };
  return [
    ...(equalBytes(own.validatorKey, keys.validator.publicKey) ? [] : [wrongKey]),
    administratorsDiagnostic(own.activeAdministrators.length),
  ];
}

function administratorsDiagnostic(count: number): Diagnostic {
  const text = `${count} active ${count === 1 ? 'administrator' : 'administrators'}`;
  if (count >= ADMINISTRATORS_ADVISED) return okDiagnostic('admins', text);
  return {
    part: 'admins',
    state: 'warning',
    text: `${text}, but approving a doctor or voting needs two administrators, and replacing a lost one takes seven days`,
    mend: 'Keep three administrators: see "phr member appoint --help".',
  };
}
