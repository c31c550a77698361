// Package years holds tests alone: of a file that grows old, on a clock whose days pass at once.
package years
