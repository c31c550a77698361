// Package jsonsize estimates the memory of decoded JSON.
package jsonsize

// Decoded estimates the bytes of a JSON text as maps and slices. A list of small objects takes twenty times its length.
func Decoded(text string) int64 {
	const object, array, element, member = 340, 48, 40, 24
	size := int64(len(text))
	inString := false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\':
			i++
		case c == '"':
			inString = !inString
		case inString:
		case c == '{':
			size += object
		case c == '[':
			size += array
		case c == ',':
			size += element
		case c == ':':
			size += member
		}
	}
	return size
}
