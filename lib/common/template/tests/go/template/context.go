// Package template has the values that SwarmKit gives its templates. Names of
// types appear in results, so the package is called as SwarmKit's.
package template

import (
	"bytes"
	"errors"
	"strings"
	"text/template"
)

type Platform struct {
	Architecture string
	OS           string
}

type Context struct {
	Service struct {
		ID     string
		Name   string
		Labels map[string]string
	}
	Node struct {
		ID       string
		Hostname string
		Platform Platform
	}
	Task struct {
		ID   string
		Name string
		Slot string
	}
}

// PayloadContext is what secrets and configs see.
type PayloadContext struct {
	Context
}

func Sample() Context {
	var c Context
	c.Service.ID = "svc1"
	c.Service.Name = "web"
	c.Service.Labels = map[string]string{"tier": "front", "a.b": "dotted", "zone": "z1"}
	c.Node.ID = "node1"
	c.Node.Hostname = "host1"
	c.Node.Platform = Platform{Architecture: "x86_64", OS: "linux"}
	c.Task.ID = "task1"
	c.Task.Name = "web.3.task1"
	c.Task.Slot = "3"
	return c
}

func expand(text string, data any, more template.FuncMap) (string, error) {
	join := func(parts ...string) string { return strings.Join(parts[1:], parts[0]) }
	t := template.New("expansion").Option("missingkey=error").Funcs(template.FuncMap{"join": join})
	t, err := t.Funcs(more).Parse(text)
	if err != nil {
		return "", err
	}
	var out bytes.Buffer
	err = t.Execute(&out, data)
	return out.String(), err
}

func (c *Context) Expand(text string) (string, error) { return expand(text, c, nil) }

func (c *PayloadContext) Expand(text string) (string, error) {
	lookup := func(what, known, value string) func(string) (string, error) {
		return func(name string) (string, error) {
			if name == known {
				return value, nil
			}
			if what == "" {
				return "", nil
			}
			return "", errors.New(what + " target " + name + " not found")
		}
	}
	return expand(text, c, template.FuncMap{
		"secret": lookup("secret", "key", "s3cret\n"),
		"config": lookup("config", "motd", "Hello {{.Task.Slot}}"),
		"env":    lookup("", "PORT", "8080"),
	})
}
