/** `phr member new-key`: creates a member's next node key, and the request that the members vote on. */
import { randomBytes } from 'node:crypto';
import { existsSync, renameSync, writeFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { equalBytes, fromBase64Url, fromHex, nobleBackend, toBase64Url, toHex } from '#crypto';
import {
  chainIdOf,
  decodeGenesis,
  signNodeKeyChange,
  type Genesis,
  type MembershipUpdateBody,
} from '#consensus/ledger';
import { updateFingerprint } from '#client/sdk';
import { loadConfig, type Config } from '#node/config';
import { createNodeKeyFile, nodeKeysOf, readNodeKeyFile, type KeyLineage } from '#node/node-key.ts';
import { printResult, UsageError, type CommandArgs, type ExitCode } from '../../command.ts';
import { readGenesisFile } from '../../membership/genesis-file.ts';
import { institutionEntrySchema, readJsonFile } from '../../membership/institution-entry.ts';
import type { Options } from '../../options.ts';
import { requireNodeUser } from '../../files/owner.ts';

const FORMAT = 'phr-mesh/node-key-request/1';
const requestSchema = institutionEntrySchema
  .pick({ validatorKey: true, sealKey: true, peerId: true })
  .extend({
    format: z.literal(FORMAT),
    institution: z.string().regex(/^[0-9a-f]{64}$/),
    isLost: z.boolean(),
    signature: z.base64url().length(86),
  });

export async function createNextKey({ options, io }: CommandArgs): Promise<ExitCode> {
  const config = loadConfig(options.requiredPath('config'));
  requireNodeUser(config);
  const genesis = decodeGenesis(readGenesisFile(config.genesisFile));
  const [keyFile, out] = [`${config.nodeKeyFile}.next`, options.requiredPath('out')];
  if (existsSync(out)) throw new UsageError('--out names a file that exists: choose another name');
  // If a next key already exists, a vote on it may be in progress, so keep the key and write its request
  // again.
  const isNew =
    !existsSync(keyFile) || isOutdated(readNodeKeyFile(keyFile).lineage, config, genesis, options);
  if (isNew) {
    const lineage = lineageOf(config, genesis, options);
    if (existsSync(keyFile)) io.err(setAside(keyFile));
    createNodeKeyFile(keyFile, { root: new Uint8Array(randomBytes(32)), devnet: config.devnet, lineage });
  }
  const { root, lineage } = readNodeKeyFile(keyFile);
  const keys = nodeKeysOf(nobleBackend, root, lineage);
  const { peerIdFromSeed } = await import('#node/network/peer-key.ts');
  const facts = { peerId: await peerIdFromSeed(keys.peerSeed), isLost: lineage?.formerRoots.length === 0 };
  const change = signNodeKeyChange(nobleBackend, chainIdOf(genesis), keys, facts);
  const request: z.infer<typeof requestSchema> = {
    format: FORMAT,
    institution: toHex(keys.id),
    ...facts,
    validatorKey: toBase64Url(change.validatorKey),
    sealKey: toBase64Url(change.sealKey),
    signature: toBase64Url(change.signature),
  };
  writeFileSync(out, `${JSON.stringify(request, undefined, 2)}\n`, { flag: 'wx' });
  const fingerprint = updateFingerprint({ institution: keys.id, change });
  const text =
    `key          ${keyFile} (${isNew ? 'new' : 'created earlier'}; back it up and keep it secret)\n` +
    `request      ${out} (public; for "phr member replace-key")\nfingerprint  ${fingerprint}\n`;
  return printResult({ options, io }, { keyFile, node: request.institution, fingerprint }, text);
}

/** Whether a next key was made for other facts than today's, such as for a lost key that has since been found. */
function isOutdated(
  next: KeyLineage | undefined,
  config: Config,
  genesis: Genesis,
  options: Options,
): boolean {
  if (next === undefined) return true;
  if (!existsSync(config.nodeKeyFile)) {
    // A next key that was made before the loss holds the old key, so that nothing is lost.
    const named = options.id('institution') ?? next.institution;
    return next.formerRoots.length === 0 && !equalBytes(named, next.institution);
  }
  const present = lineageOf(config, genesis, options);
  if (!equalBytes(present.institution, next.institution))
    throw new UsageError(
      `${config.nodeKeyFile} and its .next file belong to different members: move the wrong one away`,
    );
  return !isDeepStrictEqual(present.formerRoots.map(toHex), next.formerRoots.map(toHex));
}

/** Keeps an outdated next key, because the members may have voted for it. @returns the warning */
function setAside(keyFile: string): string {
  let number = 1;
  while (existsSync(`${keyFile}.${number}`)) number += 1;
  const kept = `${keyFile}.${number}`;
  renameSync(keyFile, kept);
  return `Warning: the next key that was created earlier no longer fits this node, and is now ${kept}. Propose the new request, and do not finish a vote on the earlier one. If that vote is already finished, the node needs ${kept} as its key.\n`;
}

function lineageOf(config: Config, genesis: Genesis, options: Options): KeyLineage {
  if (options.flag('lost')) {
    if (existsSync(config.nodeKeyFile))
      throw new UsageError(
        `${config.nodeKeyFile} exists: leave out --lost, or move the file away if it is damaged`,
      );
    const institution =
      options.id('institution') ?? genesis.institutions.find(({ name }) => name === config.name)?.id;
    if (institution === undefined)
      throw new UsageError(`${config.name} is not a founder: give its node id as --institution`);
    return { institution, formerRoots: [] };
  }
  if (!existsSync(config.nodeKeyFile))
    throw new UsageError(`${config.nodeKeyFile} is missing: restore it, or give --lost if no copy exists`);
  const { root, lineage } = readNodeKeyFile(config.nodeKeyFile);
  return {
    institution: nodeKeysOf(nobleBackend, root, lineage).id,
    formerRoots: [...(lineage?.formerRoots ?? []), root],
  };
}

/** Reads a key request. Its signature is checked later, by the ledger. @throws EntryError */
export function readKeyRequest(file: string): MembershipUpdateBody {
  const { institution, validatorKey, sealKey, signature, peerId, isLost } = readJsonFile(file, requestSchema);
  return {
    institution: fromHex(institution),
    change: {
      kind: 'node-key',
      validatorKey: fromBase64Url(validatorKey),
      sealKey: fromBase64Url(sealKey),
      signature: fromBase64Url(signature),
      peerId,
      isLost,
    },
  };
}
