package server

import "namesrv/server/kvfile"

// MaxKVFile is the size limit for the Apache name server's kvConfig.json, in bytes. Real files are much smaller.
const MaxKVFile = kvfile.MaxBytes

// ErrEmptyKVFile is an error of ReadKVFile. The Apache name server starts with such a file.
var ErrEmptyKVFile = kvfile.ErrEmpty

// ReadKVFile reads a kvConfig.json, see protocol.ParseKVConfig. The error names the file.
func ReadKVFile(path string) (tables map[string]map[string]string, err error) {
	file, err := kvfile.Read(path)
	return file.Tables, err
}

// ParseKVFile is like [ReadKVFile] for the text of a file.
func ParseKVFile(text string) (tables map[string]map[string]string, err error) {
	file, err := kvfile.Parse(text)
	return file.Tables, err
}
