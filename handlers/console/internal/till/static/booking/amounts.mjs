// Reads a typed amount as the page writes it. The server knows no region, and so refuses "20.000" and "20,000".

const inThousands = /^[1-9]\d{0,2}([.,\s])\d{3}(\1\d{3})*$/;

/**
 * Takes the signs for the thousands out of a whole amount. Any other text is returned as it is.
 * @param {string} text
 * @param {string} region The visitor's, such as "es-CL".
 * @param {number} places The decimals of the currency.
 */
export function ungrouped(text, region, places) {
  const sign = text.match(inThousands)?.[1];
  if (!sign) {
    return text;
  }
  const isRegionsSign = new Intl.NumberFormat(region).format(1e6).includes(sign);
  const mayBeDecimalMark = /[.,]/.test(sign) && places > 0 && (!isRegionsSign || places >= 3);
  return mayBeDecimalMark ? text : text.replaceAll(sign, "");
}
