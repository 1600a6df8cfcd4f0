package reeve

import "testing"

func TestToPlainJSONReplacesEachTagWithItsContent(t *testing.T) {
	for stored, plain := range map[string]string{
		`{"b": 1, "a": "<"}`:                                       `{"b": 1, "a": "<"}`,
		`{"name":"Ada","$reeve":{"undefined":["note"]}}`:           `{"name":"Ada"}`,
		`[{"$reeve":"undefined"},{"$reeve":"float","value":2}]`:    `[null,2]`,
		`{"$reeve":"Date","value":"2027-01-09T12:00:00.000Z"}`:     `"2027-01-09T12:00:00.000Z"`,
		`{"$reeve":"bigint","value":"9007199254740993"}`:           `9007199254740993`,
		`{"$reeve":"Set","value":[{"$reeve":"bytes","value":""}]}`: `[""]`,
		`{"$reeve":"Map","value":[[1,"a"],["b",2]]}`:               `{"1":"a","b":2}`,
		`{"$reeve":"Map","value":[[1,"a"],["1",2]]}`:               `[[1,"a"],["1",2]]`,
		`{"$reeve":"object","value":[["$reeve","Date"]]}`:          `{"$reeve":"Date"}`,
	} {
		if got := string(toPlainJSON([]byte(stored))); got != plain {
			t.Errorf("%s became %s, not %s", stored, got, plain)
		}
	}
}
