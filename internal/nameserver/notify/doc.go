// Package notify sends notifications to brokers in the background.
package notify
