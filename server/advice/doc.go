// Package advice says what an operator can do about an error. The packages below server report facts, and know neither
// flags nor commands.
package advice
