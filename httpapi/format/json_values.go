package format

import (
	"bytes"
	"encoding/json"
	"io"

	"todod/httpapi/internal/intake"
)

// jsonReader splits a JSON stream into values. Unlike json.Decoder, it limits the memory used per value. It checks only that
// brackets balance and strings end. json.Unmarshal validates the rest.
type jsonReader struct {
	*intake.Source
	line int
	buf  []byte
}

// nextNonSpace skips white space and returns the byte after it.
func (j *jsonReader) nextNonSpace() (byte, error) {
	for {
		c, err := j.ReadByte()
		switch {
		case err == io.EOF:
			return 0, fatalFault(j.line, "must be JSON: it ends too early")
		case err != nil:
			return 0, err
		case c == '\n':
			j.line++
		case c != ' ' && c != '\t' && c != '\r':
			return c, nil
		}
	}
}

func (j *jsonReader) expect(want byte) error {
	c, err := j.nextNonSpace()
	if err == nil && c != want {
		err = fatalFault(j.line, "must be JSON: %q stands where %q belongs", c, want)
	}
	return err
}

// name reads the name of a field and its colon.
func (j *jsonReader) name() (string, error) {
	line, raw, err := j.value(256)
	if err != nil {
		return "", fatal(err)
	}
	var name string
	if json.Unmarshal(raw, &name) != nil {
		return "", fatalFault(line, "must be JSON: a name belongs there")
	}
	return name, j.expect(':')
}

// value returns the text of the next JSON value, which is valid until the next call, and its first line. If the value
// exceeds limit bytes or is nested too deeply, value skips it and returns a fault.
func (j *jsonReader) value(limit int) (line int, raw []byte, err error) {
	c, err := j.nextNonSpace()
	if err != nil {
		return j.line, nil, err
	}
	if isEnd(c) {
		return j.line, nil, fatalFault(j.line, "must be JSON: %q stands where a value belongs", c)
	}

	line = j.line
	j.buf = j.buf[:0]
	size, depth, deepest := 0, 0, 0
	inString, escaped := false, false
	for {
		size++
		if size <= limit {
			j.buf = append(j.buf, c)
		}

		switch {
		case escaped:
			escaped = false
		case inString:
			escaped = c == '\\'
			inString = c != '"'
		case c == '"':
			inString = true
		case c == '{' || c == '[':
			depth++
			deepest = max(deepest, depth)
		case c == '}' || c == ']':
			depth--
		}

		if depth == 0 && !inString { // outside brackets and strings, a delimiter or the end of the file ends the value
			if b, err := j.Peek(1); err == io.EOF || err == nil && isEnd(b[0]) {
				break
			}
		}

		if c, err = j.ReadByte(); err == io.EOF {
			return line, nil, fatalFault(j.line, "must be JSON: it ends too early")
		} else if err != nil {
			return line, nil, err
		}
		if c == '\n' {
			j.line++
		}
	}

	switch {
	case size > limit:
		return line, nil, fault(line, "it is longer than %d bytes", limit)
	case deepest > intake.MaxNesting:
		return line, nil, fault(line, "it is nested deeper than %d", intake.MaxNesting)
	}
	return line, j.buf, faultOf(j.Check(line, j.buf))
}

// isEnd reports whether c is a delimiter that ends a value.
func isEnd(c byte) bool { return bytes.IndexByte([]byte(" \t\r\n,:]}"), c) >= 0 }
