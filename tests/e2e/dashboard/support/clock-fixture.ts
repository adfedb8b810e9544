import { toHex } from '#crypto';
import { emptyProfile, type PhrClient } from '#client/sdk';
import type { Browser, Page } from 'playwright-core';
import { ensureBuilt } from '../../../../dashboard/build.ts';
import type { MailOptions } from '../../../../dashboard/mail/smtp-client.ts';
import { startDelay } from './busy-network.ts';
import { launchChromium } from './chromium.ts';
import { FourNodes, type NodeName } from '../../support/four-nodes.ts';
import { JOURNEY_PASSPHRASE } from './journey-steps.ts';

/** Four nodes with an adjustable clock, and browsers connected to them, so that a journey can skip days. */
export class ClockFixture {
  readonly nodes: FourNodes;
  readonly browser: Browser;
  readonly complaints: string[] = [];

  private constructor(nodes: FourNodes, browser: Browser) {
    this.nodes = nodes;
    this.browser = browser;
  }

  static async open(
    seed: string,
    fromPort: number,
    mail?: MailOptions,
    founding?: Parameters<typeof FourNodes.open>[3],
  ): Promise<ClockFixture> {
    await ensureBuilt();
    return new ClockFixture(await FourNodes.open(seed, fromPort, mail, founding), await launchChromium());
  }

  /** Like `open`, with a delay between the browser and the nodes. */
  static async openDistant(seed: string, fromPort: number): Promise<ClockFixture> {
    await ensureBuilt();
    const nodes = await FourNodes.open(seed, fromPort);
    const delay = await startDelay(nodes.plan);
    const browser = await launchChromium({ resolve: delay.resolve });
    return new ClockFixture(
      nodes,
      browser.on('disconnected', () => delay.stop()),
    );
  }

  async close(): Promise<void> {
    await this.browser.close();
    await this.nodes.close(false);
  }

  /** Creates an approved account at the person's own institution. */
  async admit(
    name: string,
    init: {
      role: 'patient' | 'doctor' | 'staff' | 'auditor';
      family: string;
      given: string;
      birthDate?: string;
      at: NodeName;
    },
  ): Promise<PhrClient> {
    const { nodes } = this;
    const client = nodes.client(nodes.person(name), init.at);
    const { family, given, birthDate = emptyProfile.birthDate } = init;
    const profile = { ...emptyProfile, family, given, birthDate, speciality: 'Anaesthesia' };
    await client.people.register({ role: init.role, home: nodes.keysOf(init.at).id, profile });
    for (const administrator of nodes.administrators(init.at)) {
      const { remaining } = await administrator.people.approve(client.keys.id);
      if (remaining === 0) break;
    }
    await client.account.addPassphrase({ name, passphrase: JOURNEY_PASSPHRASE });
    return client;
  }

  /**
   * Creates an account for a genesis administrator.
   *
   * @returns the account name
   */
  async administrator(at: NodeName, which: 0 | 1): Promise<string> {
    const name = `${at}-admin-${which + 1}`;
    await this.nodes
      .administrators(at)
      [which].account.addPassphrase({ name, passphrase: JOURNEY_PASSPHRASE });
    return name;
  }

  /** A new window whose clock matches the nodes'. */
  async window(at: NodeName): Promise<Page> {
    const plan = this.nodes.plan.nodes.find(({ name }) => name === at);
    const context = await this.browser.newContext({
      baseURL: plan?.dashboardUrl ?? '',
      reducedMotion: 'reduce',
      acceptDownloads: true,
    });
    const page = await context.newPage();
    await page.clock.install({ time: this.nodes.clock.now() });
    page.on('console', (message) => {
      const isRefusedRequest = message.text().startsWith('Failed to load resource');
      if (message.type() === 'error' && !isRefusedRequest) this.complaints.push(message.text());
    });
    page.on('pageerror', (error) => this.complaints.push(error.message));
    return page;
  }
}

export const clientIdHex = (client: PhrClient): string => toHex(client.keys.id);
