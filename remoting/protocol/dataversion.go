package protocol

import "fmt"

// DataVersion is the version of a broker's topic table. Two versions are equal if all three fields are equal. A greater
// StateVersion means a newer version. Timestamp and Counter do not show which version is newer.
type DataVersion struct {
	StateVersion int64 // term or epoch of the broker; 0 for brokers without a controller
	Timestamp    int64 // time of the last change in milliseconds, by the clock of the broker
	Counter      int64
}

// AppendJSON appends the body of a response to QUERY_DATA_VERSION.
func (v DataVersion) AppendJSON(dst []byte) []byte {
	return fmt.Appendf(dst, `{"counter":%d,"stateVersion":%d,"timestamp":%d}`, v.Counter, v.StateVersion, v.Timestamp)
}

// ParseDataVersion decodes the body of QUERY_DATA_VERSION. Missing fields are 0, since 4.x brokers send no
// stateVersion. It returns ErrBody if the body is not a JSON object.
func ParseDataVersion(body []byte) (DataVersion, error) {
	s := newScanner(body)
	v := s.dataVersion()
	if err := s.finalError(); err != nil {
		return DataVersion{}, fmt.Errorf("%w: data version: %w", ErrBody, err)
	}
	return v, nil
}

func (s *scanner) dataVersion() (v DataVersion) {
	for m := s.object(); m.next(); {
		switch string(m.key) {
		case "counter":
			v.Counter = s.int64(0)
		case "stateVersion":
			v.StateVersion = s.int64(0)
		case "timestamp":
			v.Timestamp = s.int64(0)
		default:
			s.skip()
		}
	}
	return v
}
