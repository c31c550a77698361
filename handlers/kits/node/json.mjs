// JSON that changes no number. An integer beyond 2^53 is a BigInt, and a value that JSON would lose is an error.
import { randomUUID } from "node:crypto";

/** It begins a string that stands in for a BigInt. No text of a user has it. */
const bigMark = randomUUID();
const stringOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
const markedInteger = new RegExp(`"${bigMark}(-?\\d+)"`, "g");

/** @param {string} number */
const significantDigits = (number) => number.replace(/[eE].*|[-.]/g, "").replace(/^0+|0+$/g, "");

/**
 * @param {string} text
 * @returns {any}
 */
export function parse(text) {
  if (!/\d(?:[\d.]{15}|[eE])/.test(text)) {
    return JSON.parse(text); // a number holds any 15 digits
  }
  const marked = text.replace(stringOrNumber, (token) => {
    if (token[0] === '"') {
      return token;
    }
    const number = Number(token);
    if (/^-?\d+$/.test(token)) {
      return Number.isSafeInteger(number) ? token : `"${bigMark}${token}"`;
    }
    if (significantDigits(String(number)) === significantDigits(token)) {
      return token;
    }
    throw new RangeError(`JavaScript would round the number ${token.slice(0, 50)}: send it as a string`);
  });
  const isMarked = (/** @type {unknown} */ value) => typeof value === "string" && value.startsWith(bigMark);
  return JSON.parse(marked, (_, value) => (isMarked(value) ? BigInt(value.slice(bigMark.length)) : value));
}

/**
 * @param {unknown} value undefined is written as null.
 * @returns {string}
 */
export function stringify(value) {
  const text = JSON.stringify(value ?? null, function (name, member) {
    if (typeof member === "bigint") {
      return bigMark + member;
    }
    if (member === null && this[name] instanceof Date) {
      throw new TypeError(`${name || "the value"} is an invalid Date`);
    }
    const isNoNumber = typeof member === "number" && !Number.isFinite(member);
    const isCode = typeof member === "function" || typeof member === "symbol";
    if (isNoNumber || isCode || [Map, Set, Promise, Error].some((type) => member instanceof type)) {
      throw new TypeError(`${name || "the value"} is ${isNoNumber ? member : "a " + member.constructor.name}, which is no JSON`);
    }
    return member;
  });
  return text.replace(markedInteger, "$1");
}
