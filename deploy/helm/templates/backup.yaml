{{- if (.Values.backup).claim }}
{{- if not .Values.adminTokenSecret }}{{ fail "backup.claim needs adminTokenSecret, because the job must know the token of the peers" }}{{ end }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ .Release.Name }}-backup
  labels: {{ include "namesrv.labels" . }}
spec:
  schedule: {{ .Values.backup.schedule | default "17 3 * * *" | quote }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      activeDeadlineSeconds: 3600 # a job that cannot start must not hold up those of later nights
      template:
        metadata:
          labels: {app.kubernetes.io/name: namesrv-backup, app.kubernetes.io/instance: {{ .Release.Name | quote }}}
        spec:
          restartPolicy: Never
          {{- include "namesrv.pod" . | nindent 10 }}
          containers:
            - name: backup
              {{- include "namesrv.container" . | nindent 14 }}
              args: [snapshot, save, /backups, --keep, {{ .Values.backup.keep | default 14 | quote }}]
              env:
                - {name: NAMESRV_ADMIN, value: "http{{ if (.Values.tls).admin }}s{{ end }}://{{ .Release.Name }}-admin:9874"}
                - {name: NAMESRV_TOKEN_FILE, value: /etc/namesrv-token/admin.token}
                {{- if (.Values.tls).admin }}
                - {name: NAMESRV_ADMIN_CA, value: /etc/namesrv-tls/ca.crt}
                {{- end }}
              volumeMounts:
                - {name: backups, mountPath: /backups}
                - {name: admin-token, mountPath: /etc/namesrv-token, readOnly: true}
                {{- if (.Values.tls).admin }}
                - {name: tls, mountPath: /etc/namesrv-tls, readOnly: true}
                {{- end }}
          volumes:
            - name: backups
              persistentVolumeClaim: {claimName: {{ quote .Values.backup.claim }}}
            - name: admin-token
              secret: {secretName: {{ quote .Values.adminTokenSecret }}, defaultMode: 0440}
            {{- if (.Values.tls).admin }}
            - name: tls
              secret: {secretName: {{ quote .Values.tls.secret }}, items: [{key: ca.crt, path: ca.crt}]}
            {{- end }}
{{- end }}
