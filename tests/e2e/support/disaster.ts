import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { recoveryCodeOf, toHex, utf8 } from '#crypto';
import type { PhrClient } from '#client/sdk';
import { loadConfig } from '#node/config';
import type { DevnetPlan } from '../../../scripts/devnet/plan.ts';
import { genesisFile } from '../../../scripts/devnet/prepare.ts';
import { nodeFiles } from '../../../scripts/devnet/processes/spawn.ts';
import { seededPersonRoot } from '../../../scripts/devnet/seeded-keys.ts';
import { WAIT_MS } from '../../tier.ts';
import { phr } from '../../unit/cli/run-phr.ts';
import { NODE_NAMES, type NodeName } from './four-nodes.ts';

const WAIT = { timeout: WAIT_MS, interval: 300 };

/** Four nodes, in this process or in their own. */
interface Network {
  readonly plan: DevnetPlan;
  readonly dataDir: string;
  start(name: NodeName): Promise<void>;
  stop(name: NodeName): Promise<void>;
}

/** Simulates disk losses, and recovers with the commands of docs/RECOVERY.md. */
export class Disaster {
  readonly #network: Network;
  readonly #scratch: string;
  readonly #backedUp = new Set<NodeName>();

  constructor(network: Network) {
    this.#network = network;
    this.#scratch = join(network.dataDir, '..');
  }

  urlOf(name: NodeName): string {
    return this.#network.plan.nodes[NODE_NAMES.indexOf(name)]!.apiUrl;
  }

  /** Runs a command with a node's configuration. */
  operate(name: NodeName, ...words: string[]) {
    return phr([...words, '--config', nodeFiles(this.#network.dataDir, name).config]);
  }

  /** Runs a command as the person with this root key, on a machine unaffected by the disaster. */
  act(root: Uint8Array, node: NodeName, words: string[], signal = new AbortController().signal) {
    const code = join(this.#scratch, `${toHex(root).slice(0, 8)}.code`);
    writeFileSync(code, recoveryCodeOf(root));
    const signIn = [
      '--node',
      this.urlOf(node),
      '--genesis',
      genesisFile(this.#network.dataDir),
      '--recovery-code-file',
      code,
    ];
    return phr([...words, ...signIn], { cwd: this.#scratch, stateDir: join(this.#scratch, 'state'), signal });
  }

  async look(
    name: NodeName,
  ): Promise<{ condition: string; point: string; needsRestart: boolean; approvedBy: string[] }> {
    return JSON.parse((await phr(['recover', '--node', this.urlOf(name), '--json'])).out || '{}');
  }

  approve(name: NodeName, point: string, node = name, ...flags: string[]) {
    return this.act(seededPersonRoot(this.#network.plan.seed, `${name}-admin-1`), node, [
      'recover',
      '--approve',
      point,
      ...flags,
    ]);
  }

  loseBackup(name: NodeName): void {
    rmSync(join(this.#scratch, name), { recursive: true, force: true });
    this.#backedUp.delete(name);
  }

  async backUp(name: NodeName): Promise<void> {
    this.loseBackup(name);
    expect(await this.operate(name, 'backup', 'create', '--backup', join(this.#scratch, name))).toMatchObject(
      { code: 0 },
    );
    this.#backedUp.add(name);
  }

  dataOf(name: NodeName): string {
    return loadConfig(nodeFiles(this.#network.dataDir, name).config).dataDir;
  }

  /**
   * Wipes these nodes' disks together and starts them in this order, from a backup if they have one. Returns
   * the restart point.
   */
  async loseDisks(order: readonly NodeName[], running: readonly NodeName[] = NODE_NAMES): Promise<string> {
    await Promise.all(order.map((name) => this.#network.stop(name)));
    for (const name of order) {
      rmSync(this.dataOf(name), { recursive: true });
      if (this.#backedUp.has(name))
        expect(
          await this.operate(name, 'backup', 'restore', '--yes', '--backup', join(this.#scratch, name)),
        ).toMatchObject({ code: 0 });
      await this.#network.start(name);
      await expect.poll(async () => (await fetch(`${this.urlOf(name)}/api/v1/status`)).ok, WAIT).toBe(true);
    }
    const points = async () =>
      (await Promise.all(running.map((name) => this.look(name)))).map((one) => one.needsRestart && one.point);
    await expect.poll(async () => [...new Set(await points())], WAIT).toEqual([expect.any(String)]);
    return (await this.look(running[0]!)).point;
  }

  /** Approves the network restart at the first three running nodes. */
  async restart(point: string, running: readonly NodeName[] = NODE_NAMES): Promise<void> {
    const flags = running.length < NODE_NAMES.length ? ['--anyway'] : [];
    let last = { out: '' };
    for (const [earlier, name] of running.slice(0, 3).entries()) {
      // A node that has just started can miss an approval until it is sent again.
      await expect
        .poll(async () => (await this.look(name)).approvedBy, WAIT)
        .toEqual(expect.arrayContaining(running.slice(0, earlier)));
      await expect
        .poll(async () => (last = await this.approve(name, point, name, ...flags)), WAIT)
        .toMatchObject({ code: 0, err: '' });
    }
    expect(last.out).toContain('The network is running again.');
    for (const name of running) await this.untilWorking(name);
  }

  async untilWorking(name: NodeName): Promise<void> {
    await expect.poll(async () => (await this.look(name)).condition, WAIT).toBe('working');
  }
}

/** A patient's running client, with its own list of acknowledged writes. */
export class Writer {
  readonly client: PhrClient;
  readonly #acknowledged = new Map<string, string>();

  constructor(client: PhrClient) {
    this.client = client;
  }

  async write(count: number): Promise<void> {
    const texts = Array.from({ length: count }, (_, i) => `note ${this.#acknowledged.size + i}`);
    const records = texts.map((text) => ({
      resource: utf8(text),
      category: 'laboratory',
      month: '2026-11',
      keywords: ['note'],
    }));
    const uploaded = await this.client.records.upload(
      { patient: this.client.keys.id, records },
      { patienceMs: WAIT_MS },
    );
    for (const [i, { recordId }] of uploaded.entries()) this.#acknowledged.set(toHex(recordId), texts[i]!);
  }

  /**
   * Expects the records reported as lost to be exactly those that `reader` cannot open. Returns the counts.
   */
  async expectOpenOrReported(reader: PhrClient) {
    const { lostRecords } = (await this.client.restarts.check())!;
    const { hits } = await reader.records.search({
      patient: reader.keys.id,
      categories: ['laboratory'],
      keywords: 'note',
    });
    const unopened = new Map(this.#acknowledged);
    for (const hit of hits) {
      const opened = await reader.records.open(hit).catch(() => undefined);
      if (opened === undefined) continue;
      expect(new TextDecoder().decode(opened.resource)).toBe(unopened.get(toHex(hit.recordId)));
      unopened.delete(toHex(hit.recordId));
    }
    expect(lostRecords.map(({ recordId }) => toHex(recordId))).toEqual([...unopened.keys()]);
    const undone = lostRecords.filter(({ reason }) => reason === 'undone').length;
    return { open: this.#acknowledged.size - unopened.size, undone, unavailable: unopened.size - undone };
  }
}
