package main

import (
	"math/rand"
	"strings"
)

// writer makes random templates, most of them meaningful.
type writer struct {
	*rand.Rand
}

func (w *writer) one(of ...string) string { return of[w.Intn(len(of))] }

func (w *writer) literal() string {
	return w.one(`"a"`, `"web"`, `""`, "`b c`", `"é\n"`, `"<a&b>"`, "0", "1", "2", "-3", "0x1f", "1_000",
		"1.5", "1e3", "'a'", "true", "false", "nil", "2i", "3.0", `"3"`, `"abcdef"`)
}

func (w *writer) operand(depth int) string {
	switch n := w.Intn(10); {
	case n < 3 || depth <= 0:
		return w.literal()
	case n < 6:
		return w.one(".", "$", ".Service", ".Service.Name", ".Service.Labels", ".Service.Labels.tier",
			".Task.Slot", "$.Task.Slot", "$.Service.Labels", "$.Node.Platform", "$.Node.Hostname", "$.Task")
	case n < 7:
		return w.one("$a", "$b", "$a", "$b.Name")
	default:
		return "(" + w.pipeline(depth-1) + ")"
	}
}

func (w *writer) command(depth int) string {
	name := w.one("and", "or", "not", "eq", "ne", "lt", "le", "gt", "ge", "len", "index", "slice", "print",
		"printf", "println", "html", "js", "urlquery", "call", "join", "eq", "index", "slice", "print", "join")
	count := map[string]int{"not": 1, "len": 1, "ne": 2, "lt": 2, "le": 2, "gt": 2, "ge": 2}[name]
	if count == 0 {
		count = 1 + w.Intn(3)
	}
	if w.Intn(20) == 0 {
		count = w.Intn(4)
	}
	for i := 0; i < count; i++ {
		name += " " + w.operand(depth)
	}
	return name
}

func (w *writer) pipeline(depth int) string {
	out := w.operand(depth)
	if w.Intn(2) == 0 {
		out = w.command(depth)
	}
	for w.Intn(4) == 0 {
		out += " | " + w.command(depth)
	}
	return out
}

func (w *writer) action(depth int) string {
	open, close := w.one("{{", "{{", "{{- "), w.one("}}", "}}", " -}}")
	body := func() string { return w.text(depth - 1) }
	do := func(what string) string { return open + what + close }
	if depth <= 0 {
		return do(w.pipeline(1))
	}
	switch w.Intn(10) {
	case 0:
		return do("if "+w.pipeline(depth)) + body() + "{{else}}" + body() + do("end")
	case 1:
		return do("if "+w.pipeline(depth)) + body() + "{{else if " + w.pipeline(1) + "}}" + body() + "{{end}}"
	case 2:
		return do("with "+w.pipeline(depth)) + body() + "{{else with " + w.pipeline(1) + "}}" + body() + "{{end}}"
	case 3:
		over := w.one("$.Service.Labels", "3", "$.Service.Labels", w.pipeline(1))
		leave := w.one("", "{{break}}", "{{continue}}", "{{if eq $a \"front\"}}{{break}}{{end}}")
		return do("range "+w.one("$b, $a := ", "$a := ", "$a := ")+over) + body() + leave + body() + "{{end}}"
	case 4:
		return do("range "+w.pipeline(1)) + body() + "{{else}}" + body() + "{{end}}"
	case 5, 6:
		return do(w.one("$a", "$b") + w.one(" := ", " := ", " = ") + w.pipeline(depth))
	case 7:
		return do(`block "`+string(rune('a'+w.Intn(26)))+`" `+w.pipeline(1)) + "{{$a := .}}{{$b := 2}}" + body() + "{{end}}"
	default:
		return do(w.pipeline(depth))
	}
}

func (w *writer) text(depth int) string {
	var out strings.Builder
	for n := 1 + w.Intn(2); n > 0; n-- {
		out.WriteString(w.one("", " ", "x\n", "-"))
		out.WriteString(w.action(depth))
	}
	return out.String()
}

// program is a text with the variables that it uses.
func (w *writer) program() string {
	return "{{$a := 1}}{{$b := .Task}}" + w.text(3)
}

// format is a printf with arbitrary directives.
func (w *writer) format() string {
	format, values := "", ""
	for n := 1 + w.Intn(3); n > 0; n-- {
		format += w.one("", "|", "é") + "%"
		for w.Intn(2) == 0 {
			format += w.one("+", "-", "#", " ", "0")
		}
		format += w.one("", "", "", "3", "8", "12") + w.one("", "", "", ".0", ".2", ".7", ".", ".12")
		format += w.one("v", "v", "v", "d", "s", "q", "x", "X", "t", "f", "g", "e", "c", "b", "o", "O", "U", "G",
			"E", "F", "T", "z", "%", "*d", "[1]v", "[2]d")
		if w.Intn(12) > 0 {
			values += " " + w.one(w.literal(), "$.Service.Labels", "$.Task", "$.Node", ".Task.Slot", "255", "-7",
				"123456.789", "-0.00001", "1e100", `(index "é" 0)`, "0x1F600", "(len .Service.Name)", "(eq 1 1)")
		}
	}
	return "{{printf `" + format + "`" + values + "}}"
}

// mistake is a template after an accident with the keyboard.
func (w *writer) mistake() string {
	text := templates[w.Intn(len(templates))]
	if w.Intn(2) == 0 {
		text = w.text(2)
	}
	runes := []rune(text)
	for n := 1 + w.Intn(2); n > 0 && len(runes) > 0; n-- {
		at := w.Intn(len(runes))
		switch w.Intn(3) {
		case 0:
			runes = append(runes[:at:at], runes[at+1:]...)
		case 1:
			runes = append(runes[:at:at], append([]rune{runes[w.Intn(len(runes))]}, runes[at:]...)...)
		default:
			extra := w.one(" ", "\n", ".", "{{", "}}", "(", ")", "|", "$", "\"", "'", "`", ",", "=", ":=", "!", "“",
				"-", "1", "end", "{{end}}", "{{else}}", "\\", "/*", "*/", "%d", "_", "é", "\u00a0")
			runes = append(runes[:at:at], append([]rune(extra), runes[at:]...)...)
		}
	}
	return string(runes)
}
