package main

var templates = []string{
	// What services use.
	"plain", "", "{ {not} }", "}} {{-1}}",
	`{{.Service.Name}}-{{.Task.Slot}}`, `{{ .Service.ID }}/{{.Node.ID}}/{{.Task.ID}}`,
	`{{.Node.Hostname}} {{.Node.Platform.OS}} {{.Node.Platform.Architecture}}`,
	`{{index .Service.Labels "a.b"}}`, "{{index .Service.Labels `tier`}}", `[{{index .Service.Labels "absent"}}]`,
	`{{.Service.Labels.tier}}`, `{{join "-" .Service.Name .Task.Slot "x"}}`, `{{.Task.Slot | join ":" .Service.Name}}`,
	`{{join "-"}}|{{join "-" "a"}}`, `{{join}}`, `{{join 1 2}}`, `{{1 | join "a"}}`, `{{join "a" nil}}`,
	`web-{{printf "%02d" 7}}`, `{{printf "%02s" .Task.Slot}}`, `{{printf "%02d" .Task.Slot}}`,
	`{{.}}`, `{{.Service}}`, `{{.Node}} {{.Node.Platform}}`, `{{$}}`, `{{print .}} {{printf "%v %+v" . .}}`,
	`{{printf "%#v" .}}`, `{{printf "%T %T %T %T" . .Node .Node.Platform .Service}}`, `{{printf "%d" .Node}}`,

	// Fields.
	`{{.Service.Nme}}`, `{{.Nope}}`, "a\nbc{{.Nope}}", `{{.Service.Labels.nope}}`, `{{.Service.Name.X}}`,
	`{{.Node.Platform.X}}`, `{{.Node.Platform.OS.X}}`, `{{$.X}}`, `{{$.Service.X}}`, `{{(.Service).Name}}`,
	`{{(.Service).X}}`, `{{(index .Service.Labels "tier").X}}`, `{{(print 1).X}}`, `{{print.X}}`, `{{nil.X}}`,
	`{{"a".X}}`, `{{1.X}}`, `{{true.X}}`, `{{. .X}}`, `{{..X}}`, `{{.Service..Name}}`, `{{.Service.Labels.tier 1}}`,
	`{{.Service.Name 1}}`, `{{1 | .Service.Name}}`, `{{.Service.Name.X 1}}`, `{{.Task.Slot .Task.ID}}`, `{{$ 1}}`,
	`{{1 | $}}`, `{{$x := .Service}}{{$x.Name}}{{$x.X}}`, `{{.service}}`, `{{.Service.name}}`, `{{.1}}`, `{{.Service.1}}`,
	`{{(1).X}}`, `{{(nil).X}}`, `{{(and nil).X}}`, `{{((.Service)).Name}}`, `{{(.Service.Labels).tier}}`,
	`{{.Service.Labels.tier.X}}`, `{{len.X}}`, `{{.é}}`, `{{$é := 1}}{{$é}}`, `{{.Service.Labels.é}}`, `{{é}}`,
	`{{.Expand "<{{.Task.Slot}}>"}}`, `{{.Expand}}`, `{{.Expand 1}}`, `{{.Expand "{{.X}}"}}`, `{{.Expand "a" "b"}}`,
	`{{"{{.Task.ID}}" | $.Expand}}`, `{{$.Expand .Task.Slot | printf "%q"}}`, `{{call .Expand}}`, `{{.Expand "{{"}}`,

	// Blocks.
	`{{if eq .Node.Platform.OS "linux"}}L{{else}}W{{end}}`, `{{if 0.0}}a{{else}}b{{end}}`,
	`{{if eq .Task.Slot "1"}}one{{else if eq .Task.Slot "3"}}three{{else}}many{{end}}`,
	`{{if ""}}1{{else if 0}}2{{else if nil}}3{{end}}`, `{{if (and nil)}}3{{else}}4{{end}}`, `{{if .}}5{{end}}`,
	`{{if .Service}}s{{end}}{{if .Service.Labels}}m{{end}}{{if 'a'}}c{{end}}{{if 1i}}i{{end}}`,
	`{{with index .Service.Labels "tier"}}<{{.}}>{{end}}`, `{{with $x := 5}}{{$x}}{{.}}{{end}}`,
	`{{with index .Service.Labels "no"}}x{{else}}{{.Task.Slot}}{{end}}`,
	`{{with 0}}1{{else with .Task}}{{.Slot}}{{end}}`, `{{with $x := 0}}1{{else with $y := .Task}}{{$x}}{{$y.Slot}}{{end}}`,
	`{{with 0}}1{{else with ""}}2{{else}}{{.Task.Slot}}{{end}}`, `{{if 0}}1{{else with .Task}}{{.Slot}}{{end}}`,
	`{{with 0}}1{{else if .Task}}{{.Task.Slot}}{{end}}`, `{{if $x := 0}}1{{else if $y := 2}}{{$x}}{{$y}}{{end}}`,
	`{{if $x := 0}}1{{else if $y := 2}}{{$x}}{{$y}}{{end}}{{$x}}`, `{{if 1}}{{$z := 1}}{{end}}{{$z}}`,
	`{{if .Task.Slot}}x`, `{{if}}x{{end}}`, `{{if 1 2}}x{{end}}`, `{{end}}`, `{{else}}`, `{{if 1}}{{else}}{{else}}{{end}}`,
	`{{if 1}}{{end}}{{end}}`, `{{if 1}}{{else 1}}{{end}}`, `{{if 1}}{{end 1}}`, "{{if 1}}\n\n{{.X}}{{end}}", `{{else if 1}}{{end}}`,
	`{{range 1}}{{else if 1}}{{end}}`, `{{with 1}}{{else with}}{{end}}`, `{{if 1}}{{else if}}{{end}}`, `{{if`, "{{if\n\n", `{{if 1}}{{`,

	// Ranges.
	`{{range $k, $v := .Service.Labels}}{{$k}}={{$v}};{{end}}`, `{{range .Service.Labels}}{{.}},{{end}}`,
	`{{range .Service.Labels}}{{$.Task.Slot}}{{end}}`, `{{range 3}}{{.}}{{end}}`, `{{range $i := 3}}{{$i}}{{.}}{{end}}`,
	`{{range 0}}a{{else}}b{{end}}`, `{{range -2}}a{{else}}b{{end}}`, `{{range nil}}a{{end}}`, `{{range (and nil)}}a{{else}}b{{end}}`,
	`{{range $i, $v := 3}}{{end}}`, `{{range "abc"}}{{.}}{{end}}`, `{{range .Task.Slot}}{{end}}`, `{{range .}}{{end}}`,
	`{{range .Task}}{{end}}`, `{{range 1.5}}{{end}}`, `{{range true}}{{end}}`, `{{range index "a" 0}}{{if gt . 94}}{{.}}{{end}}{{end}}`,
	`{{range 'a'}}{{if gt . 94}}{{printf "%T" .}}{{end}}{{end}}`, `{{range $k := .Service.Labels}}{{$k}}{{end}}`,
	`{{$x := 1}}{{range $x = 3}}{{$x}}{{end}}{{$x}}`, `{{$x := 1}}{{$y := 2}}{{range $x, $y = .Service.Labels}}{{end}}{{$x}}{{$y}}`,
	`{{range $x = 3}}{{end}}`, `{{range $x, $y, $z := .Service.Labels}}{{end}}`, `{{range $x, 1 := 2}}{{end}}`, `{{range $x, $y}}{{end}}`,
	`{{range $x,}}{{end}}`, `{{range $x}}{{end}}`, `{{$x, $y := 1}}`, `{{range $k, $v := .Service.Labels}}{{if eq $k "tier"}}{{break}}{{end}}{{$k}};{{end}}`,
	`{{range $k, $v := .Service.Labels}}{{if eq $k "tier"}}{{continue}}{{end}}{{$k}};{{end}}`,
	`{{range .Service.Labels}}{{range $.Service.Labels}}{{break}}{{end}}{{.}},{{end}}`, `{{range 2}}{{with 1}}{{break}}{{end}}{{end}}`,
	`{{break}}`, `{{continue}}`, `{{if 1}}{{break}}{{end}}`, `{{range 3}}{{break 1}}{{end}}`, `{{range 3}}{{else}}{{break}}{{end}}`,
	`{{range 2}}{{define "x"}}{{continue}}{{end}}{{end}}`, `{{range 2}}{{block "x" .}}{{continue}}{{end}}{{end}}`, `{{range 2}}{{$x := .}}{{end}}{{$x}}`,
	`{{range 0}}{{else}}{{range 2}}{{.}}{{end}}{{end}}`,

	// Variables.
	`{{$n := .Service.Name}}{{$n}}{{$n = "x"}}{{$n}}`, `{{$x}}`, `{{$x = 1}}`, `{{$x = 1}}{{$x}}`, `{{$x := 1}}{{if 1}}{{$x = 2}}{{end}}{{$x}}`,
	`{{$x := 1}}{{if 1}}{{$x := 2}}{{end}}{{$x}}`, `{{$x := $x}}`, `{{$x:=1}}{{$x}}`, `{{ $x  :=  1 }}{{ $x }}`, `{{$x := nil}}`, `{{$x := (and nil)}}{{$x}}|{{print $x}}`,
	`{{$ := 5}}{{$}}{{.Task.Slot}}`, `{{$ = 5}}{{$}}`, `{{$x.y := 1}}`, `{{$1 := 2}}{{$1}}`, `{{$x : 1}}`, `{{$x :=}}`, `{{($x := 5)}}{{$x}}`, `{{print ($x := 5) $x}}`,

	// Templates.
	`{{define "x"}}<{{.}}>{{end}}{{template "x" .Task.Slot}}{{template "x" "b"}}`, `{{define "x"}}[{{$}}{{.}}]{{end}}{{template "x"}}`,
	`{{block "b" .Service}}{{.Name}}{{end}}!`, `{{define "b"}}one{{end}}{{template "b"}}{{define "b"}}{{end}}`, `{{define "b"}}one{{end}}{{define "b"}}two{{end}}`,
	`{{define "b"}} {{/* c */}} {{end}}{{define "b"}}two{{end}}{{template "b"}}`, `{{block "b" 1}}1{{end}}{{block "b" 1}}2{{end}}`,
	`{{define "r"}}{{if gt (len .) 1}}{{slice . 0 1}}-{{template "r" (slice . 1)}}{{else}}{{.}}{{end}}{{end}}{{template "r" "abcd"}}`,
	`{{template "x"}}`, `{{template "x" .}}`, `{{template .Task.Slot}}`, `{{template}}`, `{{template "x" }}`, `{{block "x"}}{{end}}`, `{{block "x" .}}`,
	`{{if true}}{{define "x"}}{{end}}{{end}}`, `{{define}}{{end}}`, `{{define "x" 1}}{{end}}`, `{{define "x"}}`, `{{define "x"}}{{else}}{{end}}`, `{{define x}}{{end}}`,
	`{{define "x"}}{{.X}}{{end}}{{template "x" .}}`, "{{define \"x\"}}\n {{.X}}{{end}}\n{{template \"x\" .Task}}", `{{define "x"}}{{$y}}{{end}}`, `{{$y := 1}}{{define "x"}}{{$y}}{{end}}`,
	"{{define `a b`}}{{template \"c\\\"\"}}{{end}}{{template \"a b\"}}", `{{define "expansion"}}own{{end}}`, `{{define "expansion"}}own{{end}}text`, `{{define "\q"}}{{end}}`, `{{template "\q"}}`,
	`{{define "x"}}{{end}}[{{template "x"}}]`, `{{template "x" $y := 5}}{{define "x"}}{{.}}{{end}}{{$y}}`,

	// Trim markers and comments.
	`a {{- /* gone */ -}} b`, `a {{- .Task.Slot -}} b`, `{{/* note */}}x`, "a \n\t{{- 1 -}}\r\n b", `a {{-1}} b`, `a {{- 1}} b`, `a {{1 -}} b`, `a {{1-}} b`, `{{- -}}`, `{{-}}`, `{{- }}`,
	`{{/* open`, `{{/* a */ }}`, `{{ /* a */}}`, `{{/* a */ -}} x`, "{{/*\n*/}}{{X}}", `{{- /* a */}}`, `{{/*/}}`, `a{{/**/}}b`, "{{\n1\n}}", "x\n {{-\n.X\n-}}\n", `{{1}} {{- ""}}|`,

	// Literals.
	"{{1.5}} {{.5}} {{1e3}} {{-2.50}} {{0x1f}} {{0b101}} {{0o17}} {{017}} {{1_000}} {{+5}} {{'a'}} {{'\\n'}} {{'é'}} {{'\\xff'}} {{1000000.0}} {{100000.0}}",
	`{{"\x41\102\u00e9\U0001F600\a\v"}}`, "{{`raw\\n`}}", "{{`a\r\nb`}}", `{{"q\"\n"}}`, `{{09}}`, `{{12x}}`, `{{1__0}}`, `{{1_}}`, `{{0_7}}`, `{{0x_f}}`, `{{0x}}`, `{{1_0.5}}`, `{{1.}}`, `{{1.5.5}}`, `{{.5.X}}`,
	`{{0x1p-2}} {{0x1.8p1}}`, `{{0x1.8}}`, `{{0x1e3}} {{-0x1E}}`, `{{1e400}}`, `{{1e-400}}`, `{{99999999999999999999}}`, `{{18446744073709551615}}`, `{{9223372036854775807}} {{-9223372036854775808}}`,
	`{{-9223372036854775809}}`, `{{1+2i}} {{-2i}} {{1.5e3i}} {{0i}}`, `{{1-2}}`, `{{1+2}}`, `{{1i+2i}}`, `{{1 +2i}}`, `{{+}}`, `{{-}}`, `{{- 5}}`, `{{-0}} {{-0.0}}`, `{{0777}}`, `{{0o8}}`, `{{0b2}}`, `{{1E3}}`, `{{1e}}`, `{{1ee}}`,
	`{{''}}`, `{{'ab'}}`, `{{'a}}`, `{{'\''}} {{'"'}}`, `{{'\"'}}`, `{{"\'"}}`, `{{"\q"}}`, `{{'\q'}}`, `{{'\400'}}`, `{{"\ud800"}}`, `{{"\u12"}}`, `{{"x}}`, "{{\"x\n\"}}", "{{`x}}", `{{"\`, `{{'\`, "{{'\n'}}", `{{true}}{{false}}`, `{{nil}}`, `{{print nil}}`,
	`{{1e100}} {{1e20}} {{1e21}} {{123456789.0}} {{1234567.5}} {{0.0001}} {{0.00001}} {{1e5}} {{12345678901234567890.0}}`, `{{'\u00e9'}} {{'\U0001F600'}} {{'\101'}}`,

	// Syntax errors.
	`{{nope}}`, `{{nope 1}}`, `{{secret "x"}}`, `{{env "x"}}`, `{{.Task.Slot`, `{{`, `{{{`, `{{}}`, `{{ }}`, `{{|}}`, `{{1|}}`, `{{1 | }}`, `{{|1}}`, `{{1 | 2}}`, `{{1 | "a"}}`, `{{1 | .}}`, `{{1 | nil}}`, `{{1 | (print 2)}}`, `{{1 | true}}`,
	`{{(.Task.Slot}}`, `{{(}}`, `{{()}}`, `{{)}}`, `{{(1))}}`, `{{(1) 2}}`, `{{print (1}}`, `{{print(1)}}`, `{{print (1)(2)}}`, `{{!}}`, `{{1 ! 2}}`, `{{a+b}}`, `{{$x+1}}`, `{{.X+1}}`, `{{print "a""b"}}`, `{{print 1,2}}`, `{{print , 1}}`, `{{=}}`, `{{1 = 2}}`,
	`{{“a”}}`, `{{index .Service.Labels “a”}}`, "{{.Task.Slot\u00a0}}", "{{\u00a0.Task.Slot}}", "{{\x01}}", "{{a\x01}}", `{{@}}`, `{{print @}}`, `{{.Service.Name}`, `{{.Service.Name}{`, "{{.Service.Name\n}", `{{define "x"}}{{`, "{{if 1}}\n{{else\n(", "{{print\n\n`a\n", `{{if .X}}{{end`,
	`{{range}}{{end}}`, `{{with}}{{end}}`, `{{print if}}`, `{{if if}}{{end}}`, `{{print end}}`, `{{print .X else}}`, `{{dot}}`, `{{.if}}`, `{{$if := 1}}{{$if}}`, `{{1 2}}`, `{{"a" "b"}}`, `{{true 1}}`, `{{nil 1}}`, `{{. 1}}`, `{{(1) | (2)}}`, `{{"%d" 1}}`, `{{1 | "%d"}}`,
	`{{"aaaaaaaaaaaaaaaaaaaaaaaa" if}}`, `{{print aaaaaaaaaaaaaaaaaa}}`, `{{template "x" aaaaaaaaaaaaaaaaaaaaaaa}}`, `{{define aaaaaaaaaaaaaaaaaaaaaaa}}{{end}}`, `{{else aaaaaaaaaaaaaaaaaaaa}}`, `{{end aaaaaaa}}`, `{{end "a\tb"}}`,

	// and, or, not.
	`{{and .Service.Name ""}}|{{or "" .Service.Name}}|{{not false}}`, `{{and}}`, `{{or}}`, `{{and 1 2 3}}{{or 0 "" 3}}`, `{{and 0 (index "a" 5)}}`, `{{or 1 (index "a" 5)}}`, `{{and 1 (index "a" 5)}}`, `{{1 | and 2}}{{1 | or 2}}{{1 | and 0}}{{1 | or 0}}`,
	`{{and nil}}`, `{{or nil 1}}`, `{{not}}`, `{{not 1 2}}`, `{{not nil}}`, `{{1 | not}}`, `{{not .Service.Labels}}`, `{{and (and nil) | print}}`, `{{(and nil) | or 0}}`,

	// Comparisons.
	`{{ne .Task.Slot "3"}} {{eq .Task.Slot "1" "3"}}`, `{{eq 1 1}}{{eq 1 2}}{{eq 1 2 3 1}}{{eq "a" "a"}}{{eq 1.5 1.5}}{{eq true true}}{{eq 1i 1i}}`, `{{eq 1 "1"}}`, `{{eq 1}}`, `{{eq}}`, `{{eq 1 1.0}}`, `{{eq 1 1 "a"}}`, `{{eq 1 2 "a"}}`,
	`{{eq nil nil}}`, `{{eq nil 1}}{{eq 1 nil}}{{eq "" nil}}`, `{{eq .Service.Labels nil}}`, `{{eq .Service.Labels .Service.Labels}}`, `{{eq .Task .Task}}{{eq .Node .Node}}{{eq .Task .Node}}`, `{{eq .Service .Service}}`, `{{eq . .}}{{eq . .Task}}`, `{{eq .Task 1}}`, `{{eq .Task .Service.Labels}}`,
	`{{eq (index "a" 0) 97}}{{eq 97 (index "a" 0)}}{{eq (index "a" 0) (index "a" 0)}}{{lt (index "a" 0) 98}}{{lt -1 (index "a" 0)}}{{lt (index "a" 0) -1}}`, `{{ne}}`, `{{ne 1}}`, `{{ne 1 2 3}}`, `{{ne 1 "a"}}`, `{{ne nil 1}}`,
	`{{lt 1 2}}{{le 2 2}}{{gt 1 2}}{{ge 1 2}}`, `{{lt 1.5 2.5}}{{le "a" "b"}}{{gt "b" "a"}}{{ge "a" "a"}}`, `{{lt 1 "a"}}`, `{{lt true false}}`, `{{lt 1i 2i}}`, `{{lt nil 1}}`, `{{lt .Service 1}}`, `{{lt 1 .Service}}`, `{{le 1 2.0}}`, `{{gt "a" 1}}`, `{{ge 1}}`, `{{lt 1 2 3}}`, `{{2 | lt 1}}`,

	// len, index, slice.
	`{{len .Service.Labels}} {{len .Service.Name}} {{len "é"}}`, `{{len}}`, `{{len 1}}`, `{{len nil}}`, `{{len .}}`, `{{len .Task}}`, `{{len 1 2}}`, `{{"abc" | len}}`, `{{len true}}`, `{{len 1.5}}`,
	`{{index "abc" 1}}`, `{{index "abc" 3}}`, `{{index "abc" 4}}`, `{{index "abc" -1}}`, `{{index "abc" "a"}}`, `{{index "abc" nil}}`, `{{index "abc" 0 0}}`, `{{index .Service.Labels 1}}`, `{{index .Service.Labels nil}}`, `{{index .Service.Labels "tier" 0}}`, `{{index .Service.Labels}}`, `{{index nil}}`, `{{index nil 1}}`, `{{index}}`, `{{index . "a"}}`, `{{index .Task "ID"}}`, `{{index 1 1}}`, `{{index 1}}`, `{{"tier" | index .Service.Labels}}`, `{{index "abc" (index "\x01" 0)}}`, `{{index "abc" 1.0}}`,
	`{{slice "abcdef" 1 3}}{{slice "abc" 1}}{{slice "abc"}}`, `{{slice .Task.ID 0 4 | printf "%q"}}`, `{{slice "abc" 4}}`, `{{slice "abc" 3}}|`, `{{slice "abc" 2 1}}`, `{{slice "abc" 1 2 3}}`, `{{slice "abc" 1 2 3 4}}`, `{{slice nil}}`, `{{slice 1}}`, `{{slice .}}`, `{{slice .Service.Labels 1}}`, `{{slice "abc" "a"}}`, `{{slice "abc" nil}}`, `{{slice}}`, `{{slice "abc" -1}}`, `{{slice "é" 1 | printf "%q"}}`,

	// print and its relatives.
	`{{print 1 2}} {{print "a" "b"}} {{print 1 "b"}} {{print 1 "b" 2 3}}`, `{{print}}`, `{{println}}`, `{{println 1 "a" nil true}}`, `{{print nil 1}}`, `{{print .Task 1}}`, `{{.Service.Labels}}`, `{{print (index "a" 0) 'a' 1i}}`, `{{html}}`,
	`{{html "<a href='x'>&\"" }}`, `{{html "\x00"}}`, `{{html 1 2 "a" true}}`, `{{html nil}}`, `{{html nil 1}}`, `{{html .}}`, `{{html .Service.Labels}}`, "{{js \"<it's \\\"ok\\\" = & \\\\ \\n é>\"}}", `{{js "\u200b\U000e0001\x7f"}}`, `{{js 1 "<"}}`, `{{urlquery "a b&c=d/é~-_.*"}}`, `{{urlquery 1 nil}}`, `{{"<" | html}}`, `{{html "a" | js}}`,
	`{{call}}`, `{{call .Task.Slot}}`, `{{call nil}}`, `{{call 1 2}}`, `{{call print}}`, `{{"a" | call}}`, `{{1 | call}}`, `{{call .}}`, `{{call (print 1)}}`, `{{.Task | call}}`,

	// printf.
	`{{printf}}`, `{{printf 1}}`, `{{printf nil}}`, `{{printf .Task}}`, `{{printf "a" | printf}}`, `{{1 | printf "%d"}}`, `{{1 | printf}}`, `{{printf .Task.Slot}}`, `{{printf (print "%d") 1}}`, `{{printf "%s-%s" .Service.Name .Task.Slot}}`, `{{.Task.Slot | printf "%s-%s" "a"}}`,
	`{{printf "%03d|%-5d|%5d|%+d|% d|%x|%#X|%o|%#o|%O|%b|%#b" 7 7 7 7 7 255 255 8 8 8 5 5}}`, `{{printf "%05d|%-05d|%+05d|%.3d|%8.3d|%.0d|%5.0d|" -7 7 7 7 7 0 0}}`,
	"{{printf \"%5s|%-5s|%.2s|%05s|%q|%+q|%#q|%x|% x|%#x|% #X\" \"ab\" \"ab\" \"abc\" \"ab\" \"a\\\"b\" \"é\" \"a\" \"hi\" \"hi\" \"hi\" \"hi\"}}",
	`{{printf "%v %v %v %v" 1 "a" true 1.5}}`, `{{printf "%t %5t|" true false}}`, `{{printf "%d %s" "x" 1}}`, `{{printf "%d"}}`, `{{printf "a" 1 "b"}}`, `{{printf "%"}}`, `{{printf "%d %" 3}}`, `{{printf "100%%"}}`, `{{printf "%!"}}`, `{{printf "%z" 1}}`, "{{printf \"%é\" 1}}",
	`{{printf "%[2]d %[1]d" 1 2}}`, `{{printf "%[3]d" 1}}`, `{{printf "%[x]d" 1}}`, `{{printf "%[1" 1}}`, `{{printf "%[2]*[1]d|" 5 4}}`, `{{printf "%*d|%-*d|%*d|" 4 1 4 1 -4 1}}`, `{{printf "%.*f|%.*d" 2 1.0 "x" 3}}`, `{{printf "%*d" "a" 1}}`, `{{printf "%[1]d %[1]v %d" 1 2}}`, `{{printf "%[0]d" 1}}`, `{{printf "%[1]" 1}}`,
	`{{printf "%f|%.2f|%8.2f|%-8.1f|%08.2f|%+.1f|% .1f|%e|%.3e|%g|%G|%.3g|%E" 1.5 2.345 2.345 2.345 -2.345 1.0 1.0 12345.678 12345.678 1e21 1e-7 1234.5 0.5}}`,
	`{{printf "%#g|%#.3g|%#f|%#.0f|%#e|%#v|%F" 1.5 1.0 1.0 1.0 1.0 1.0 2.5}}`, `{{printf "%6.3v|%v|%v|%v" 3.14159 1e6 123456.0 1e20}}`, `{{printf "%b|%x|%X|%.3x|%x|%x|%+x|%12x|" 1.0 1.5 -0.1 1.999 0.0 1e300 1.0 2.0}}`, `{{printf "%#v %#v %#v %#v" 1e6 1e20 1e21 1.5}}`,
	"{{printf \"%c|%q|%U|%#U|%c|%q|%+q\" 'a' 'a' 'a' 0x1F600 0x1F600 '\\'' 233}}", `{{printf "%T %T %T %T %T %T %T" 1 "a" true 1.5 .Service.Labels 1i (index "a" 0)}}`, `{{printf "%T" nil}}`,
	`{{printf "%v|%s|%q|%d|%x" .Service.Labels .Service.Labels .Service.Labels .Service.Labels .Service.Labels}}`, `{{printf "%v|%+v|%5s" .Task .Task .Task}}`, `{{printf "%#v|%#v|%#v|%#v" "a" 1 true .Service.Labels}}`, `{{printf "%T|%#v" .Task .Task}}`, `{{printf "%#v %#v %#v" (index "a" 0) 1i nil}}`,
	`{{printf "%v %d" nil nil}}`, `{{printf "%w" "x"}}`, `{{printf "%w" .Task}}`, `{{printf "%p" "x"}}`, `{{printf "%v %.2f %8.1f %d" 1i 1.5i 2i 1i}}`, `{{printf "%d %x %c %v %s" (index "a" 0) (index "a" 0) (index "a" 0) (index "a" 0) (index "a" 0)}}`, `{{printf "%s" .}}`, `{{printf "%q" .Node}}`, `{{printf "%t" 1}}`, `{{printf "%05t|%-7t|" true true}}`, `{{printf "%x" .Node.Platform}}`,
}

var payloads = []string{
	`{{secret "key"}}|{{config "motd"}}|{{env "PORT"}}|{{env "none"}}`, `{{secret "unknowntarget"}}`, `{{config "unknowntarget"}}`, `a {{"x" | secret}}`, `{{secret}}`, `{{secret 1}}`, `{{secret "a" "b"}}`, `{{secret nil}}`, `{{secret .Task}}`, `{{env .Task.Slot}}`,
	`{{.Context.Service.Name}} {{.Service.Name}}`, `{{.X}}`, `{{.Context.X}}`, `{{printf "%T %T" . .Context}}`, `{{.Expand "{{env \"PORT\"}}"}}`, `{{.Context.Expand "{{.Task.Slot}}"}}`, `{{.Context.Expand "{{env \"PORT\"}}"}}`, `{{.}}`, `{{range .Service.Labels}}{{secret "key"}}{{end}}`, "port={{env \"PORT\"}}\n{{with secret \"key\"}}{{.}}{{end}}", `{{if eq (env "PORT") "8080"}}yes{{end}}`, `{{config "motd" | printf "%q"}}`,
}
