import type { Translation } from '../../../words/words.ts';
import type { messageWords as en } from './en.ts';

export const messageWords: Translation<typeof en> = {
  'patient.messages.lead.patient': 'اكتب إلى أطبائك واقرأ ما كتبوه إليك.',
  'patient.messages.lead.doctor': 'المرضى الذين تراسلت معهم في الشهرين الأخيرين. لبدء رسالة افتح سجل المريض.',
  'patient.messages.nobody.patient': 'لا طبيب لديك بعد',
  'patient.messages.nobody.patient.text': 'بعد أن تقبل طبيبا يمكنكما التراسل هنا.',
  'patient.messages.nobody.patient.link': 'أطبائي',
  'patient.messages.nobody.doctor': 'لا رسائل في الشهرين الأخيرين',
  'patient.messages.nobody.doctor.text': 'يمكنك الكتابة إلى كل من مرضاك من سجله.',
  'patient.messages.nobody.doctor.link': 'مرضاي',
  'patient.messages.newest': 'آخر رسالة:',
  'patient.messages.nothing': 'لا رسائل بعد',
  'patient.messages.over': 'لم يعد طبيبك',
  'patient.messages.over.text': 'لم يعد {name} يتولى رعايتك. يمكنك قراءة ما كُتب، ولا يمكن كتابة جديد.',
  'patient.messages.with': 'الرسائل مع {name}',
  'patient.messages.urgent.patient':
    'ليست للطوارئ: قد يستغرق الجواب أياما. إن احتجت إلى مساعدة الآن فاتصل برقم الطوارئ، مثلا 112 أو 911.',
  'patient.messages.empty': 'لم يُكتب شيء بعد',
  'patient.messages.empty.text': 'هذه للأسئلة التي تحتمل الانتظار: عن نتيجة أو دواء أو الزيارة القادمة.',
  'patient.messages.older': 'اعرض رسائل أقدم ({count})',
  'patient.messages.you': 'أنت',
  'patient.messages.text': 'رسالتك',
  'patient.messages.text.missing': 'اكتب رسالتك أولا',
  'patient.messages.readers.patient': 'يستطيع قراءتها كل من يتولى رعايتك، وكذلك من تشاركه رسائلك.',
  'patient.messages.readers.doctor':
    'يستطيع قراءتها المريض وكل من يتولى رعايته. ما لا يحتمل الانتظار يحتاج إلى اتصال: قد تُقرأ بعد أيام.',
  'patient.messages.send': 'أرسل الرسالة',
  'patient.messages.sending': 'جار إرسال الرسالة',
  'patient.messages.sent': 'أُرسلت الرسالة',
  'patient.messages.back': 'كل الرسائل',
  'patient.advice.answers': 'رد من {name}',
  'patient.advice.text': 'ردك على {name}',
  'patient.advice.readers':
    'لا يقرؤه غيركما، إلا إذا أضافه الطبيب المعالج إلى السجل. ما لا يحتمل الانتظار يحتاج إلى اتصال.',
  'patient.advice.send': 'أرسل الرد',
  'patient.advice.sent': 'وصل ردك إلى مؤسسته.',
  'patient.advice.unopened': {
    one: 'رسالة واحدة يتعذر فتحها. اطلبها مجددا.',
    two: 'رسالتان يتعذر فتحهما. اطلبهما مجددا.',
    few: '{count} رسائل يتعذر فتحها. اطلبها مجددا.',
    other: '{count} رسالة يتعذر فتحها. اطلبها مجددا.',
  },
};
