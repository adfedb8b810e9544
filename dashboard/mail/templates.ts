import type { MailLanguage } from '#node/api';
import type { OutgoingMail } from './smtp-client.ts';

/** What a mail says. Whoever else reads it learns that somebody has an account at this institution, and nothing more. */
export type MailContent =
  | { kind: 'code'; code: string }
  | { kind: 'urgent' }
  | { kind: 'news'; count: number };

interface SenderInstitution {
  readonly institution: string;
  readonly url: string;
}

interface Texts {
  readonly subject: Readonly<Record<MailContent['kind'], string>>;
  readonly code: string;
  readonly urgent: string;
  /** By the plural of the language. */
  readonly news: Readonly<Partial<Record<Intl.LDMLPluralRule, string>>> & { readonly other: string };
  readonly signIn: string;
  readonly foot: string;
}

const TEXTS: Readonly<Record<MailLanguage, Texts>> = {
  en: {
    subject: {
      code: '{institution}: confirm your e-mail address',
      urgent: '{institution}: urgent, please sign in',
      news: '{institution}: something new for you',
    },
    code: 'Your code is {code}. Enter it under “My account” within half an hour:\n\n{url}\n\nIf you did not ask for it, do nothing: no other mail will come to this address.',
    urgent: 'Something urgent is waiting for you at {institution}.',
    news: {
      one: 'Something new is waiting for you at {institution}.',
      other: '{count} new things are waiting for you at {institution}.',
    },
    signIn: 'Sign in to see it:\n\n{url}',
    foot: 'To protect your privacy, this mail says no more. You can stop these mails under “My account”.',
  },
  ar: {
    subject: {
      code: '{institution}: أكّد عنوان بريدك الإلكتروني',
      urgent: '{institution}: أمر عاجل، يرجى تسجيل الدخول',
      news: '{institution}: لديك جديد',
    },
    code: 'رمزك هو {code}. أدخله في صفحة «حسابي» خلال نصف ساعة:\n\n{url}\n\nإن لم تطلبه فلا تفعل شيئا: لن تصل رسالة أخرى إلى هذا العنوان.',
    urgent: 'أمر عاجل ينتظرك لدى {institution}.',
    news: {
      one: 'أمر جديد ينتظرك لدى {institution}.',
      two: 'أمران جديدان ينتظرانك لدى {institution}.',
      few: '{count} أمور جديدة تنتظرك لدى {institution}.',
      many: '{count} أمرا جديدا ينتظرك لدى {institution}.',
      other: '{count} أمر جديد ينتظرك لدى {institution}.',
    },
    signIn: 'سجّل الدخول للاطلاع:\n\n{url}',
    foot: 'حفاظا على خصوصيتك لا تقول هذه الرسالة أكثر من ذلك. يمكنك إيقاف هذه الرسائل في صفحة «حسابي».',
  },
};

export function renderMail(
  message: MailContent,
  language: MailLanguage,
  place: SenderInstitution,
): Omit<OutgoingMail, 'to'> {
  const texts = TEXTS[language];
  const facts: Readonly<Record<string, string | number>> = { ...place, ...message };
  const fill = (text: string): string =>
    text.replaceAll(/\{(\w+)\}/g, (_, name: string) => String(facts[name] ?? ''));
  const body =
    message.kind === 'code'
      ? [texts.code]
      : [notificationText(message, texts, language), texts.signIn, texts.foot];
  return { subject: fill(texts.subject[message.kind]), text: `${body.map(fill).join('\n\n')}\n`, language };
}

function notificationText(
  message: Exclude<MailContent, { kind: 'code' }>,
  texts: Texts,
  language: MailLanguage,
): string {
  if (message.kind === 'urgent') return texts.urgent;
  return texts.news[new Intl.PluralRules(language).select(message.count)] ?? texts.news.other;
}
