import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { Browser, BrowserContext, BrowserContextOptions, Page } from 'playwright-core';
import { fromHex, type Backend, type PersonKeys } from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { createClient, type PhrClient } from '#client/sdk';
import { fetchNodeStatus } from '#cli';
import { ensureBuilt } from '../../../../dashboard/build.ts';
import { nodeFiles } from '../../../../scripts/devnet/processes/spawn.ts';
import { signalNode, startDevnetNode, stopNodes } from '../../../../scripts/devnet/processes/lifecycle.ts';
import { planDevnet, type DevnetPlan, type NodePlan } from '../../../../scripts/devnet/plan.ts';
import { poll } from '../../../../scripts/devnet/poll.ts';
import { findFreeBasePort } from '../../../../scripts/devnet/ports.ts';
import {
  configureStandIn,
  devnetGenesis,
  genesisFile,
  prepareDevnet,
} from '../../../../scripts/devnet/prepare.ts';
import { seededPersonKeys } from '../../../../scripts/devnet/seeded-keys.ts';
import { inspectNodes, waitReady } from '../../../../scripts/devnet/processes/readiness.ts';
import { readDevnetState, requireDevnetState } from '../../../../scripts/devnet/state-file.ts';
import { startDevnet } from '../../../../scripts/devnet/commands/up.ts';
import { launchChromium } from './chromium.ts';
import { uiText } from './ui-text.ts';
import { WAIT_MS } from '../../../tier.ts';
import { storedBlocks } from '../../../support/packs.ts';

async function startNetwork(
  dataDir: string,
  seed: string,
  fromPort: number,
  rules?: number,
  { recordTraffic = false, hasStandIn = false, hasSecondFactor = false } = {},
): Promise<void> {
  await ensureBuilt();
  const plan = planDevnet({ seed, nodes: 4, basePort: await findFreeBasePort(4, fromPort) });
  const isPrepared = rules !== undefined || hasStandIn || hasSecondFactor;
  if (isPrepared) await prepareDevnet(dataDir, plan);
  if (rules !== undefined) writeFileSync(genesisFile(dataDir), await devnetGenesis(plan, rules));
  if (hasStandIn) configureStandIn(dataDir, plan);
  if (hasSecondFactor) {
    const { config } = nodeFiles(dataDir, 'north');
    const settings = JSON.parse(readFileSync(config, 'utf8')) as object;
    writeFileSync(config, JSON.stringify({ ...settings, staff: { secondFactor: true } }));
  }
  await startDevnet(dataDir, plan, {
    fresh: !isPrepared,
    recordTraffic,
    io: { out: () => undefined, signal: new AbortController().signal },
  });
}

/** Four node processes that serve the built dashboard, and a browser. */
export class DashboardFixture {
  /** The prefix for this file's people in the shared network; undefined when the file has its own network. */
  readonly group: string | undefined;
  readonly dataDir: string;
  readonly #backend: Backend;
  readonly #nodeIds = new Map<string, string>();
  readonly plan: DevnetPlan;
  readonly browser: Browser;
  /** The errors and policy violations that pages logged to their consoles. */
  readonly complaints: string[] = [];

  private constructor(dataDir: string, backend: Backend, browser: Browser, group?: string) {
    this.group = group;
    this.dataDir = dataDir;
    this.#backend = backend;
    this.plan = requireDevnetState(dataDir).plan;
    this.browser = browser;
  }

  /** A new network, for tests that stop or add nodes, inspect them, or need an empty ledger. */
  static async open(
    seed: string,
    fromPort: number,
    rules?: number,
    options: { recordTraffic?: boolean; hasStandIn?: boolean; hasSecondFactor?: boolean } = {},
  ): Promise<DashboardFixture> {
    const dataDir = join(mkdtempSync(join(tmpdir(), 'phr-dashboard-e2e-')), 'devnet');
    await startNetwork(dataDir, seed, fromPort, rules, options);
    return new DashboardFixture(dataDir, await createNativeBackend(), await launchChromium());
  }

  /**
   * The network that the test files of one run share, one file at a time. Each `group` has its own people,
   * except for the administrators. An account name may repeat between groups as long as its passphrase
   * differs.
   */
  static async shared(group: string): Promise<DashboardFixture> {
    const dataDir = process.env['PHR_SHARED_NETWORK']!;
    if (readDevnetState(dataDir) === undefined) await startNetwork(dataDir, 'shared', 23_500);
    return new DashboardFixture(dataDir, await createNativeBackend(), await launchChromium(), group);
  }

  async close(): Promise<void> {
    await this.browser.close();
    if (this.group !== undefined) return;
    await stopNodes(this.dataDir);
    rmSync(dirname(this.dataDir), { recursive: true, force: true });
  }

  #keysOf(name: string): PersonKeys {
    const isAdministrator = this.plan.nodes.some(({ administrators }) => administrators.includes(name));
    const isCommon = this.group === undefined || isAdministrator;
    return seededPersonKeys(this.#backend, this.plan.seed, isCommon ? name : `${this.group} ${name}`);
  }

  node(name = 'north'): NodePlan {
    return this.plan.nodes.find((node) => node.name === name)!;
  }

  /** The number of blocks that a node stores. */
  blocksAt(name = 'north'): number {
    return storedBlocks(join(nodeFiles(this.dataDir, name).data, 'blocks')).size;
  }

  /** A client with the seeded keys of this name, outside any browser. */
  async client(person: string | PersonKeys, at = 'north'): Promise<PhrClient> {
    const node = this.node(at);
    const nodeId = await this.nodeId(at);
    const genesis = new Uint8Array(readFileSync(genesisFile(this.dataDir)));
    const keys = typeof person === 'string' ? this.#keysOf(person) : person;
    return createClient({ baseUrl: node.apiUrl, genesis, nodeId, backend: this.#backend, keys });
  }

  async nodeId(at = 'north'): Promise<string> {
    const known = this.#nodeIds.get(at);
    if (known !== undefined) return known;
    const answer = await fetchNodeStatus(this.node(at).apiUrl, 10_000);
    if (!answer.ok) throw new Error(answer.reason);
    this.#nodeIds.set(at, answer.status.node);
    return answer.status.node;
  }

  /**
   * Waits until all running nodes have reached the highest known block. A transaction is confirmed by the
   * submitting node before the others have it.
   */
  async level(): Promise<void> {
    const heights = async (): Promise<number[]> =>
      (await inspectNodes(this.dataDir)).flatMap((view) => (view.answers ? [view.status.height] : []));
    const newest = Math.max(...(await heights()));
    const look = async (): Promise<true | undefined> => Math.min(...(await heights())) >= newest || undefined;
    if (!(await poll(look, { timeoutMs: WAIT_MS }))) throw new Error(`a node stays below block ${newest}`);
  }

  /** Kills nodes without a clean shutdown. */
  async kill(...names: string[]): Promise<void> {
    for (const name of names) await signalNode(this.dataDir, name, 'SIGKILL');
  }

  /** Starts killed nodes again, and waits until they answer. */
  async restart(...names: string[]): Promise<void> {
    for (const name of names) startDevnetNode(this.dataDir, name);
    await waitReady(this.dataDir, names);
  }

  /** Approves a person with as many of an institution's administrators as needed. */
  async approve(person: string, at = 'north'): Promise<void> {
    for (const name of this.node(at).administrators) {
      const { remaining } = await (await this.client(name, at)).people.approve(fromHex(person));
      if (remaining === 0) return;
    }
  }

  /** A new window that shares no cookies, storage or passkeys with others. */
  async window(
    options: BrowserContextOptions = {},
    at = 'north',
  ): Promise<{ page: Page; context: BrowserContext }> {
    const context = await this.browser.newContext({
      baseURL: this.node(at).dashboardUrl,
      reducedMotion: 'reduce',
      ...options,
    });
    const page = await context.newPage();
    page.on('console', (message) => {
      const isRefusedRequest = message.text().startsWith('Failed to load resource');
      if (message.type() === 'error' && !isRefusedRequest) this.complaints.push(message.text());
    });
    page.on('pageerror', (error) => this.complaints.push(error.message));
    return { page, context };
  }
}

/** Navigates within the app without a reload, so that the worker keeps its state. */
export async function navigateInApp(page: Page, path: string): Promise<void> {
  await page.evaluate((to) => {
    history.pushState(null, '', to);
    dispatchEvent(new PopStateEvent('popstate'));
  }, path);
}

/** Opens the start page signed out. Cookies are cleared so that the page does not resume an earlier session. */
export async function openStartPage(page: Page): Promise<void> {
  await page.context().clearCookies();
  await page.goto('/');
}

export async function signInWithForm(page: Page, name: string, passphrase: string): Promise<void> {
  await openStartPage(page);
  await page.getByLabel(uiText('public.sign-in.name')).fill(name);
  await page.getByLabel(uiText('public.sign-in.passphrase')).fill(passphrase);
  await page.getByRole('button', { name: uiText('shell.sign-in'), exact: true }).click();
}
