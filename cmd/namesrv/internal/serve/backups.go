package serve

import (
	"cmp"
	"strconv"

	"namesrv/internal/settings"
	"namesrv/internal/util/input"
	"namesrv/server/config"
)

// The defaults keep one week of backups.
const (
	defaultBackupInterval = "6h"
	defaultBackupKeep     = "28"
)

// setBackups fills in the backup schedule.
func (l *loader) setBackups() {
	cfg, interval, keep := l.cfg, l.values[settings.BackupInterval], l.values[settings.BackupKeep]
	cfg.BackupDir = l.values[settings.BackupDir]
	if cfg.BackupDir == "" && (interval != "" || keep != "") {
		l.problems = append(l.problems, settings.Problem{Severity: settings.Notice,
			Text: "backups are disabled: --backup-interval and --backup-keep have no effect without --backup-dir"})
	}
	var err error
	cfg.BackupInterval, err = input.Duration(cmp.Or(interval, defaultBackupInterval))
	if err != nil || cfg.BackupInterval < config.MinBackupInterval {
		l.refuse("backup-interval", interval, "use a duration of at least 1s, such as 30m, 6h or 1d")
	}
	cfg.BackupKeep, err = strconv.Atoi(cmp.Or(keep, defaultBackupKeep))
	if err != nil || cfg.BackupKeep < 1 {
		l.refuse("backup-keep", keep, "use a whole number above 0")
	}
}
