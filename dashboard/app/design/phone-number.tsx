/** Only a plain number is a link: dialling all the digits of "+44 (0)20 …" or "… ext. 12" would reach somebody else. */
export function PhoneNumber({ phone }: { phone: string }) {
  const text = (
    <bdi dir="ltr" translate={false}>
      {phone}
    </bdi>
  );
  const isPlain = /^\+?[\d ().-]+$/.test(phone) && !phone.includes('(0)');
  return isPlain ? <a href={`tel:${phone.replaceAll(/[^+\d]/g, '')}`}>{text}</a> : text;
}
