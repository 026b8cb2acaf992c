// Package settings defines every setting of this name server: the settings of the Apache RocketMQ name server
// (NamesrvConfig and NettyServerConfig) under their original names, and additional ones.
//
// The package decides what a value means, whether it is in range, whether it applies to one peer or
// to the whole cluster, and whether it can change without a restart. It reads no files, environment
// variables or flags, and it does not apply any change.
//
// The package converts values by the same rules as the Apache name server. It removes white space around texts. A
// boolean is true only if its text is "true", in upper or lower case. If a request changes a setting to an invalid
// number, the setting keeps its old value.
//
// The Apache name server silently ignores unknown settings and invalid values in its property file. This name server
// starts with such a file, too, but reports each of them as a [Problem].
//
// Settings is immutable and safe for concurrent use.
package settings
