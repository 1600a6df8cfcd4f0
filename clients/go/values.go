package reeve

import (
	"bytes"
	"encoding/json"
)

const tagKey = "$reeve"

// toPlainJSON replaces the tags with which TypeScript and Python store rich values by their content, so that encoding/json
// reads a Date into a time.Time, a bigint into an int64, bytes into a []byte, a Set into a slice and a Map into a map.
func toPlainJSON(stored json.RawMessage) json.RawMessage {
	if !bytes.Contains(stored, []byte(`"`+tagKey+`"`)) {
		return stored
	}
	var value any
	decoder := json.NewDecoder(bytes.NewReader(stored))
	decoder.UseNumber()
	if decoder.Decode(&value) != nil {
		return stored
	}
	plain, err := encodeJSON(untag(value))
	if err != nil {
		return stored
	}
	return plain
}

func untag(value any) any {
	switch typed := value.(type) {
	case []any:
		for index, item := range typed {
			typed[index] = untag(item)
		}
	case map[string]any:
		if tag, isTagged := typed[tagKey].(string); isTagged {
			return readContent(tag, typed)
		}
		delete(typed, tagKey) // It lists the fields that are undefined or unset.
		for key, field := range typed {
			typed[key] = untag(field)
		}
	}
	return value
}

func readContent(tag string, tagged map[string]any) any {
	content := untag(tagged["value"])
	text, _ := content.(string)
	switch {
	case tag == "encrypted":
		return tagged
	case tag == "bigint" && json.Valid([]byte(text)), tag == "number" && text == "-0":
		return json.Number(text)
	case tag == "Map" || tag == "object":
		return toObject(content)
	}
	return content
}

// toObject keeps the list of pairs unless the keys are distinct strings or numbers.
func toObject(content any) any {
	pairs, _ := content.([]any)
	object := map[string]any{}
	for _, entry := range pairs {
		if pair, _ := entry.([]any); len(pair) == 2 {
			switch key := pair[0].(type) {
			case string:
				object[key] = pair[1]
			case json.Number:
				object[key.String()] = pair[1]
			}
		}
	}
	if len(object) < len(pairs) {
		return content
	}
	return object
}
