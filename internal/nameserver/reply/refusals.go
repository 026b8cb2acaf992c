package reply

import (
	"strings"

	"namesrv/remoting/protocol"
)

// RefusalFor returns the response to a valid request that this peer cannot execute now, for whatever reason. This is
// normally the given error answer. For three requests, however, a broker takes every error code for a fact:
//
//   - After QUERY_DATA_VERSION, it concludes that its topics are registered. It is told that they have changed, and
//     registers again.
//   - After GET_BROKER_MEMBER_GROUP, and after the route query that replaces it for old name servers, it concludes that
//     it is alone in its group, and may go online as a second master. It gets no response, and asks again after its timeout.
//
// It implements remoting.Processor.Refuse.
func RefusalFor(req, errorResponse *protocol.Command) *protocol.Command {
	switch {
	case req.Code == protocol.QueryDataVersion:
		return VersionChanged()
	case req.Code == protocol.GetBrokerMemberGroup,
		req.Code == protocol.GetRouteInfoByTopic && strings.HasPrefix(req.ExtFields["topic"], protocol.SyncTopicPrefix):
		return nil
	}
	return errorResponse
}

// VersionChanged returns the response to QUERY_DATA_VERSION that makes a broker register again.
func VersionChanged() *protocol.Command {
	c := WithExtFields(protocol.NewResponse(protocol.Success, ""))
	c.ExtFields["changed"] = "true"
	return c
}
