// Writes the templates of this folder with the results that Go's text/template
// gives them, one JSON object a line:
//
//	go run . > ../go_results.jsonl
//
// "text" is the template, "out" its result or "error" its error. "payload" says
// that it may use the functions of secrets and configs. Arguments are the seed
// and the count of random templates.
package main

import (
	"encoding/json"
	"fmt"
	"math/rand"
	"os"
	"runtime"
	"strconv"
	"strings"
	"unicode/utf8"

	"results/template"
)

type result struct {
	Text    string  `json:"text"`
	Payload bool    `json:"payload,omitempty"`
	Out     *string `json:"out,omitempty"`
	Error   string  `json:"error,omitempty"`
}

// Templates that crash Go's package or print addresses have no result.
func run(text string, payload bool) (r result, ok bool) {
	defer func() {
		if recover() != nil {
			ok = false
		}
	}()
	c := template.Sample()
	var out string
	var err error
	if payload {
		out, err = (&template.PayloadContext{Context: c}).Expand(text)
	} else {
		out, err = c.Expand(text)
	}
	r = result{Text: text, Payload: payload}
	if err != nil {
		r.Error = err.Error()
	} else {
		r.Out = &out
	}
	all := text + out + r.Error
	return r, utf8.ValidString(all) && !strings.Contains(strings.ToLower(all), "0xc0") && len(all) < 4000
}

func argument(at int, or int) int {
	if len(os.Args) > at {
		if n, err := strconv.Atoi(os.Args[at]); err == nil {
			return n
		}
	}
	return or
}

func main() {
	encoder := json.NewEncoder(os.Stdout)
	encoder.SetEscapeHTML(false)
	fmt.Printf("{\"go\":%q}\n", runtime.Version())
	show := func(text string, payload bool) {
		if r, ok := run(text, payload); ok {
			encoder.Encode(r)
		}
	}
	for _, text := range templates {
		show(text, false)
	}
	for _, text := range payloads {
		show(text, true)
	}
	random := writer{rand.New(rand.NewSource(int64(argument(1, 1))))}
	for i := 0; i < argument(2, 600); i++ {
		switch i % 4 {
		case 0:
			show(random.format(), false)
		case 1:
			show(random.mistake(), false)
		default:
			show(random.program(), i%8 == 3)
		}
	}
}
