// Reads a paper from standard input with npos, and prints as JSON its commands, its text and its pictures.
"use strict";
const fs = require("node:fs");
const iconv = require("iconv-lite");
const Parser = require("npos/lib/parser");

new Parser().parse(fs.readFileSync(0), (error, ast) => {
  if (error) {
    throw error;
  }
  const dataOf = (type) => ast.entries.filter((entry) => entry.type === type).map((entry) => entry.data);
  const pictureOf = (bitmap) => {
    const gray = Buffer.alloc(bitmap.width * bitmap.height);
    gray.forEach((_, i) => gray[i] = bitmap.getPixel(i % bitmap.width, Math.floor(i / bitmap.width)) & 0xff);
    return { width: bitmap.width, height: bitmap.height, gray: gray.toString("base64") };
  };
  console.log(JSON.stringify({
    commands: [...new Set(ast.tree.filter((node) => node.fn).map((node) => node.ascii + " " + node.fn))],
    text: iconv.decode(Buffer.concat(dataOf("text")), "cp850"),
    pictures: dataOf("raster").map(pictureOf),
  }));
});
