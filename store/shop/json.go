package shop

import "encoding/json"

// JSON is a JSON value as the file holds it. Text of another client that is no JSON is shown as a string.
type JSON []byte

// MarshalJSON shows the value as it is.
func (j JSON) MarshalJSON() ([]byte, error) {
	if json.Valid(j) {
		return j, nil
	}
	return json.Marshal(string(j))
}

// UnmarshalJSON takes the value as it is.
func (j *JSON) UnmarshalJSON(b []byte) error {
	*j = append(JSON{}, b...)
	return nil
}

// Text is bytes that are shown as a JSON string.
type Text []byte

// MarshalText shows the bytes as they are.
func (t Text) MarshalText() ([]byte, error) { return t, nil }

// UnmarshalText takes the bytes as they are.
func (t *Text) UnmarshalText(b []byte) error {
	*t = append(Text{}, b...)
	return nil
}
