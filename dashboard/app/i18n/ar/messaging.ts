import type { Translation } from '../types.ts';
import type { messagingEn as en } from '../en/messaging.ts';

export const messagingAr: Translation<typeof en> = {
  'contact.title': 'الرسائل',
  'contact.lead.patient': 'اكتب إلى أطبائك واقرأ ما كتبوه إليك.',
  'contact.lead.doctor': 'المرضى الذين تراسلت معهم في الشهرين الأخيرين. لبدء رسالة افتح سجل المريض.',
  'contact.nobody.patient': 'لا طبيب لديك بعد',
  'contact.nobody.patient.text': 'بعد أن تقبل طبيبا يمكنكما التراسل هنا.',
  'contact.nobody.patient.link': 'أطبائي',
  'contact.nobody.doctor': 'لا رسائل في الشهرين الأخيرين',
  'contact.nobody.doctor.text': 'يمكنك الكتابة إلى كل من مرضاك من سجله.',
  'contact.nobody.doctor.link': 'مرضاي',
  'contact.newest': 'آخر رسالة:',
  'contact.nothing': 'لا رسائل بعد',
  'contact.over': 'انتهت الرعاية',
  'contact.over.text': 'انتهت رعايتك لدى {name}. يمكنك قراءة ما كُتب، ولا يمكن كتابة جديد.',
  'contact.with': 'الرسائل مع {name}',
  'contact.urgent.patient':
    'ليست للطوارئ: قد يستغرق الجواب أياما. إن احتجت إلى مساعدة الآن فاتصل برقم الطوارئ، مثلا 112 أو 911.',
  'contact.empty': 'لم يُكتب شيء بعد',
  'contact.empty.text': 'هذه للأسئلة التي تحتمل الانتظار: عن نتيجة أو دواء أو الزيارة القادمة.',
  'contact.older': 'اعرض رسائل أقدم ({count})',
  'contact.you': 'أنت',
  'contact.text': 'رسالتك',
  'contact.text.missing': 'اكتب رسالتك أولا',
  'contact.readers.patient': 'يستطيع قراءتها كل من يتولى رعايتك، وكذلك من تشاركه رسائلك.',
  'contact.readers.doctor':
    'يستطيع قراءتها المريض وكل من يتولى رعايته. ما لا يحتمل الانتظار يحتاج إلى اتصال: قد تُقرأ بعد أيام.',
  'contact.send': 'أرسل الرسالة',
  'contact.sending': 'جار إرسال الرسالة',
  'contact.sent': 'أُرسلت الرسالة',
  'contact.back': 'كل الرسائل',
  'contact.advice.answers': 'رد من {name}',
  'contact.advice.text': 'ردك على {name}',
  'contact.advice.readers':
    'لا يقرؤه غيركما، إلا إذا أضافه الطبيب المعالج إلى السجل. ما لا يحتمل الانتظار يحتاج إلى اتصال.',
  'contact.advice.send': 'أرسل الرد',
  'contact.advice.sent': 'وصل ردك إلى مؤسسة الطرف الآخر.',
  'contact.advice.unopened': {
    one: 'رسالة واحدة يتعذر فتحها. اطلبها مجددا.',
    two: 'رسالتان يتعذر فتحهما. اطلبهما مجددا.',
    few: '{count} رسائل يتعذر فتحها. اطلبها مجددا.',
    other: '{count} رسالة يتعذر فتحها. اطلبها مجددا.',
  },
};
