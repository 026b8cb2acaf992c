package protocol

import "strings"

// Language is the programming language of a client. It has no effect on the server.
type Language byte

// Languages that this program uses by name. The numbers are those of RocketMQ's LanguageCode.
const (
	Java  Language = 0
	Other Language = 7
	Go    Language = 9
)

// languageNames has the same order as RocketMQ's LanguageCode, because a binary header contains the position of the
// name.
var languageNames = [...]string{
	"JAVA", "CPP", "DOTNET", "PYTHON", "DELPHI", "ERLANG", "RUBY", "OTHER", "HTTP", "GO", "PHP", "OMS", "RUST", "NODE_JS",
}

// String returns the name of the language in a JSON header. It is "OTHER" for an unknown value.
func (l Language) String() string {
	if int(l) < len(languageNames) {
		return languageNames[l]
	}
	return languageNames[Other]
}

// languageNamed returns the language with the given name, in upper or lower case. For an unknown name, it returns
// Other.
func languageNamed(name string) Language {
	for i, known := range languageNames {
		if len(known) == len(name) && strings.EqualFold(known, name) {
			return Language(i)
		}
	}
	return Other
}

// language reads the field "language" of a JSON header. Some clients write a number instead of a name.
func (s *scanner) language() Language {
	if s.null() {
		return Java
	}
	tok := s.scalar()
	if n, ok := parseInt(tok); ok {
		if n < 0 || n >= int64(len(languageNames)) {
			return Other
		}
		return Language(n)
	}
	return languageNamed(string(tok))
}
