package scaling

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"namesrv/internal/provision"
	"namesrv/remoting/protocol"
)

// Settings with which the same client behaves differently on two brokers.
var (
	accessSettings = []string{"authenticationEnabled", "authorizationEnabled", "aclEnable"}
	// A new broker may have more of these features than its template, but not fewer.
	featureSettings = []string{"timerWheelEnable", "enablePropertyFilter", "enableMixedMessageType"}
)

// checkCompatible returns an error if a client of the template could fail on the new broker.
func checkCompatible(ctx context.Context, template, added *provision.Broker) error {
	var differing []string
	for _, name := range accessSettings {
		if template.IsEnabled(name) != added.IsEnabled(name) {
			differing = append(differing, name)
		}
	}
	for _, name := range featureSettings {
		if template.IsEnabled(name) && added.Settings.Get(name) == "false" {
			differing = append(differing, name)
		}
	}
	if !slices.Equal(delayLevels(template), delayLevels(added)) {
		differing = append(differing, "messageDelayLevel")
	}
	if added.Number("maxMessageSize") < template.Number("maxMessageSize") {
		differing = append(differing, "maxMessageSize")
	}
	if len(differing) > 0 {
		return fmt.Errorf("%s needs the same %s as %s, or clients would behave differently there",
			added, strings.Join(differing, ", "), template.Name)
	}
	if template.IsVersion5() && !added.IsVersion5() {
		return fmt.Errorf("%s runs RocketMQ 4, which would drop the message types and order flags of %s",
			added, template.Name)
	}
	if template.IsEnabled("authenticationEnabled") {
		if err := checkAccessList(ctx, template, added, provision.ListUsers); err != nil {
			return err
		}
	}
	if template.IsEnabled("authorizationEnabled") {
		return checkAccessList(ctx, template, added, provision.ListACLs)
	}
	return nil
}

func delayLevels(b *provision.Broker) []string {
	return strings.Fields(b.Settings.Get("messageDelayLevel"))
}

// accessEntry is a user or an ACL of a broker. Users include their passwords, so only names may be printed.
type accessEntry map[string]any

// checkAccessList returns an error unless the new broker has all users, or all ACLs, of the template. Each broker
// stores its own, and they are never copied.
func checkAccessList(ctx context.Context, template, added *provision.Broker, request protocol.Code) error {
	var wanted, have []accessEntry
	if err := template.Get(ctx, request, &wanted); err != nil {
		return err
	}
	if err := added.Get(ctx, request, &have); err != nil {
		return err
	}
	what, nameField, commands := "users", "username", "copyUser"
	if request == provision.ListACLs {
		what, nameField, commands = "ACLs", "subject", "copyAcl"
	}
	byName := make(map[string]any)
	for _, entry := range have {
		byName[fmt.Sprint(entry[nameField])] = unordered(map[string]any(entry))
	}
	var differing []string
	for _, entry := range wanted {
		if name := fmt.Sprint(entry[nameField]); !reflect.DeepEqual(byName[name], unordered(map[string]any(entry))) {
			differing = append(differing, name)
		}
	}
	if len(differing) > 0 {
		return fmt.Errorf("these %s of %s are missing or different on %s: %s. Copy them with mqadmin %s",
			what, template.Name, added, provision.ListNames(differing), commands)
	}
	return nil
}

// unordered sorts all lists in a decoded JSON value, because the order of an ACL's rules has no meaning.
func unordered(value any) any {
	switch value := value.(type) {
	case map[string]any:
		for _, field := range value {
			unordered(field)
		}
	case []any:
		for _, item := range value {
			unordered(item)
		}
		slices.SortFunc(value, func(a, b any) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	}
	return value
}
