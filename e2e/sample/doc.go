// Package sample has the demo's sample orders and articles, and its week of sales.
package sample
