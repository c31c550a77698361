package till

import (
	"slices"
	"strings"
)

// IndexKey is the form under which codes and barcodes are stored for finding them, so its result must never change. Letter
// case does not count, since a scanner types through the keyboard. Neither do the zeros before a long number: scanners and
// spreadsheets add and drop them.
func IndexKey(code string) string {
	code = strings.ToUpper(strings.TrimSpace(code))
	short := strings.TrimLeft(code, "0")
	if allDigits(code) && len(short) >= 5 {
		return short
	}
	return code
}

// CodeKey is the same for two codes or barcodes that are one. It differs from IndexKey in two ways. A UPC-E is its UPC-A.
// And the EAN-8 00010016 keeps its zeros, since 10016 is too short to be told from a shop's own code.
func CodeKey(code string) string {
	key := IndexKey(code)
	if !allDigits(key) || len(key) > 7 {
		return key
	}
	lostOneZero := len(key) == 7
	hasAllDigits := slices.Contains([]int{8, 12, 13, 14}, len(strings.TrimSpace(code))) // as a barcode has
	if !lostOneZero && !hasAllDigits {
		return key
	}
	eight := padded(key, 8)
	if long, is := upcA(eight); is {
		return IndexKey(long)
	}
	if !lostOneZero && checks(eight) {
		return eight
	}
	return key
}

// IndexKeys are the keys under which an article with this code may be stored: the code's own, and then that of the
// other form of a UPC.
func IndexKeys(code string) []string {
	own, key := IndexKey(code), CodeKey(code)
	if !allDigits(key) || len(key) > 11 {
		return []string{own}
	}
	short, is := upcE(padded(key, 12))
	if !is {
		return []string{own}
	}
	if own == key {
		return []string{own, IndexKey(short)}
	}
	return []string{own, key}
}

// HasCode reports whether a code is one of those that the article answers to.
func (a Article) HasCode(code string) bool {
	key := CodeKey(code)
	return slices.ContainsFunc(a.Codes(), func(own string) bool { return CodeKey(own) == key })
}

// HasCodeLike reports whether a code differs from one of the article's only by zeros that were left out: by a person who
// types 10016 for a barcode, or by the spreadsheet that the article's barcode came from. A scanned 00010016 is not like
// the shop's own code 10016.
func (a Article) HasCodeLike(code string) bool {
	key := IndexKey(code)
	codes := a.Barcodes
	if CodeKey(code) == key {
		codes = a.Codes()
	}
	return slices.ContainsFunc(codes, func(own string) bool { return IndexKey(own) == key })
}

func padded(digits string, length int) string {
	return strings.Repeat("0", length-len(digits)) + digits
}

// checks reports whether the last digit of an EAN or a UPC-A is the check digit of the others.
func checks(digits string) bool {
	sum := 0
	for i, digit := range digits {
		weight := 1
		if (len(digits)-i)%2 == 0 {
			weight = 3
		}
		sum += int(digit-'0') * weight
	}
	return sum%10 == 0
}

// upcA gives the 12 digits of a UPC-E, whose seventh digit says where zeros were left out. Only the shortest way to leave
// them out is allowed, so no two codes have one UPC-A.
func upcA(e string) (long string, is bool) {
	var body string
	switch how := e[6]; {
	case how <= '2':
		body, is = e[1:3]+e[6:7]+"0000"+e[3:6], true
	case how == '3':
		body, is = e[1:4]+"00000"+e[4:6], e[3] > '2'
	case how == '4':
		body, is = e[1:5]+"00000"+e[5:6], e[4] != '0'
	default:
		body, is = e[1:6]+"0000"+e[6:7], e[5] != '0'
	}
	long = "0" + body + e[7:]
	return long, is && e[0] == '0' && checks(long)
}

// upcE is the reverse of upcA.
func upcE(a string) (short string, is bool) {
	for _, body := range []string{a[1:3] + a[8:11] + a[3:4], a[1:4] + a[9:11] + "3", a[1:5] + a[10:11] + "4", a[1:6] + a[10:11]} {
		short = "0" + body + a[11:]
		if long, is := upcA(short); is && long == a {
			return short, true
		}
	}
	return "", false
}
