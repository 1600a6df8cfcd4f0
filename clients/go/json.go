package reeve

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strings"
)

// encodeJSON is json.Marshal without HTML escaping, which can make the output six times as long.
func encodeJSON(value any) ([]byte, error) {
	text := bytes.Buffer{}
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(value)
	return bytes.TrimSpace(text.Bytes()), err
}

// toJSON validates a value as JSON. A request can be encoded with any value that it returns.
func toJSON(value any, what string, bytesMax int) (json.RawMessage, error) {
	text, err := encodeJSON(value)
	if err == nil && len(text) > bytesMax {
		err = fmt.Errorf("it is %d bytes and the limit is %d; store it elsewhere and keep a reference", len(text), bytesMax)
	}
	numbers := json.NewDecoder(bytes.NewReader(text))
	numbers.UseNumber()
	for depth := 0; err == nil; {
		var token json.Token
		token, err = numbers.Token()
		if number, isNumber := token.(json.Number); isNumber && !isSafeNumber(number) {
			err = fmt.Errorf("the integer %.200s exceeds 2^53 and would lose precision; use a string", number)
		} else if token == json.Delim(']') || token == json.Delim('}') {
			depth--
		} else if _, opens := token.(json.Delim); opens {
			if depth++; depth > nestingMax {
				err = fmt.Errorf("it is nested more than %d levels deep", nestingMax)
			}
		}
	}
	if err == io.EOF {
		return text, nil
	}
	detail := "the " + what + " cannot be sent as JSON: " + err.Error()
	return nil, &Error{Code: "result_invalid", Detail: detail, Again: "never", isUnstorable: true}
}

// truncate truncates text at a character boundary.
func truncate(text string, bytesMax int) string {
	if len(text) > bytesMax {
		text = text[:bytesMax]
	}
	return strings.ToValidUTF8(text, "")
}

// isSafeNumber reports whether a number survives conversion to a JavaScript number.
func isSafeNumber(number json.Number) bool {
	whole, err := number.Int64()
	return strings.ContainsAny(string(number), ".eE") || (err == nil && whole <= 1<<53 && whole >= -1<<53)
}
