package findings

import (
	"fmt"

	"namesrv/internal/util/shell"
)

// unfinishedUndeletions finds the placeholders that an interrupted "topic undelete" leaves behind.
func unfinishedUndeletions(in *Input) (found []Finding) {
	for _, topic := range in.HalfUndeleted[:min(len(in.HalfUndeleted), maxKept)] {
		found = append(found, Finding{
			Title:   fmt.Sprintf("Topic %s has no queues, because its undeletion has not finished", topic),
			Affects: "Producers cannot send to it, and consumers cannot read it.",
			About:   about(kindTopic, topic),
			Fix: byHand("repeat the undeletion, with the same options: %s", shell.Command("namesrv topic undelete", topic)) + "\n" +
				byHand("if the topic is not needed after all, delete it with mqadmin deleteTopic"),
		})
	}
	return found
}
