// Writes numbers as the visitor's region does, and reads every number that is typed at the till. The forms follow the same
// rule in page/numbers.go, which explains it, and both are tested by handlers/console/testdata/numbers.json.

import { Fault } from "./api.mjs";

const twoReadings = /^([1-9]\d*)([.,])(\d{3})$/;

// Each has the whole part and the decimals.
const numberForms = [
  /^(\d*)(?:[.,](\d+))?$/,
  /^([1-9]\d{0,2}(?: \d{3})+)(?:[.,](\d+))?$/,
  /^([1-9]\d{0,2}(?:\.\d{3})+)(?:,(\d+))?$/,
  /^([1-9]\d{0,2}(?:,\d{3})+)(?:\.(\d+))?$/,
  /^([1-9]\d?(?:,\d\d)+,\d{3})(?:\.(\d+))?$/, // India
];

const gramPlaces = 3;

/** @typedef {(readings: {Typed: string, Large: string, Small: string}) => string} Question */

/**
 * Numbers are decimal text, as the API has them. A method that reads returns a text that is no number as it is, and the
 * server refuses that. It throws a Fault with a question if the text has two readings.
 */
export class Numbers {
  #region;
  #decimalMark;
  #currency;
  #question;

  /** @type {Intl.NumberFormat[]} By their decimals. */
  #formats = [];

  /**
   * @param {object} options
   * @param {string} options.region The visitor's, such as "es-CL".
   * @param {{code: string, sign: string, zero: string}} options.currency The shop's. zero has its decimals.
   * @param {Question} options.question
   */
  constructor({ region, currency, question }) {
    this.#region = region;
    this.#decimalMark = new Intl.NumberFormat(region).format(1.5)[1];
    this.#currency = currency;
    this.#question = question;
  }

  /**
   * Writes a number with separators of thousands, and with the decimals that it has.
   * @param {string} number
   */
  figure(number) {
    const places = placesOf(number);
    this.#formats[places] ??= new Intl.NumberFormat(this.#region, { minimumFractionDigits: places, maximumFractionDigits: places });
    return this.#formats[places].format(/** @type {any} */ (number)); // text keeps all its digits
  }

  /**
   * Writes a number as a field shows it. Any other text stays as it is.
   * @param {string} number
   */
  decimal(number) {
    return /^-?\d+\.\d+$/.test(number) ? number.replace(".", this.#decimalMark) : number;
  }

  /**
   * Writes a quantity. A weight has no separator of thousands, which would look like the mark before its grams.
   * @param {string} quantity
   * @param {string} unit
   */
  measure(quantity, unit) {
    return unit === "kilo" ? this.decimal(quantity) + "\u00a0kg" : this.figure(quantity);
  }

  /** @param {string} text */
  readAmount(text) {
    const { code, sign, zero } = this.#currency;
    return this.#read(withoutSigns(text, code, sign, "$", "€", "£"), placesOf(zero));
  }

  /**
   * @param {string} text
   * @param {string} unit For an unknown one give "kilo", which may have decimals.
   */
  readQuantity(text, unit) {
    return unit === "kilo" ? this.#read(withoutSigns(text, "kg"), gramPlaces) : this.#read(withoutSigns(text), 0);
  }

  /**
   * No percentage reaches a thousand, so there is nothing to ask.
   * @param {string} text
   */
  readPercent(text) {
    return plainNumber(withoutSigns(text, "%"));
  }

  /**
   * @param {string} text
   * @param {number} places The decimals with which the pages write the field.
   */
  #read(text, places) {
    const parts = text.match(twoReadings);
    if (!parts) {
      return plainNumber(text);
    }
    const [, before, mark, after] = parts;
    const isDecimalMark = mark === this.#decimalMark;
    const hasThreeDecimals = places >= 3;
    if (isDecimalMark && hasThreeDecimals) {
      return `${before}.${after}`;
    }
    const isWellGrouped = !isDecimalMark && before.length <= 3;
    if (isWellGrouped && !hasThreeDecimals) {
      return before + after;
    }

    let small = `${before}.${after}`.replace(/\.?0+$/, "");
    if (twoReadings.test(small) && !hasThreeDecimals) {
      small += "0"; // or it would be asked about again
    }
    throw new Fault(this.#question({ Typed: text, Large: before + after, Small: this.decimal(small) }), 400);
  }
}

/** @param {string} number */
function placesOf(number) {
  return number.split(".")[1]?.length ?? 0;
}

/**
 * Takes a lone point or comma for the decimal mark.
 * @param {string} text
 */
function plainNumber(text) {
  const parts = numberForms.map((form) => text.match(form)).find(Boolean);
  if (!parts) {
    return text;
  }
  const whole = parts[1].replace(/[ .,]/g, "");
  return parts[2] ? `${whole || "0"}.${parts[2]}` : whole;
}

/**
 * Takes the first sign that fits off either end of a text, and makes its spaces plain.
 * @param {string} typed
 * @param {string[]} signs
 */
function withoutSigns(typed, ...signs) {
  const text = typed.trim().replace(/\s+/g, " ");
  for (const sign of signs) {
    const rest = text.startsWith(sign) ? text.slice(sign.length) : text;
    const bare = rest.endsWith(sign) ? rest.slice(0, rest.length - sign.length) : rest;
    if (bare !== text && bare !== "") {
      return bare.trim();
    }
  }
  return text;
}
