# Replaces the image apache/rocketmq for name servers: it accepts the same start commands, environment variables, users
# and paths. Change only the image in your compose file, chart or operator. Build the image "namesrv" first:
#
#   docker build -t namesrv .
#   docker build -t namesrv:rocketmq deploy/drop-in
#
# This image has bash, because existing start commands and health checks need it. For a new installation, use the image
# without a shell.
ARG NAMESRV_IMAGE=namesrv
ARG SHELL_IMAGE=docker.io/library/bash:5.3
FROM ${NAMESRV_IMAGE} AS namesrv

FROM ${SHELL_IMAGE}
# Start commands may contain the version of the image that they were written for. Until 4.5, the folder was in /opt.
ARG OTHER_VERSIONS="4.4.0 4.5.0 4.5.1 4.5.2 4.6.0 4.6.1 4.7.0 4.7.1 4.8.0 4.9.0 4.9.1 4.9.2 4.9.3 4.9.4 4.9.5 4.9.6 4.9.7 4.9.8 \
5.0.0 5.1.0 5.1.1 5.1.2 5.1.3 5.1.4 5.2.0 5.3.0 5.3.1 5.3.2 5.3.3 5.3.4 5.4.0 5.5.0"
ENV ROCKETMQ_VERSION=5.5.1 ROCKETMQ_HOME=/home/rocketmq/rocketmq-5.5.1
WORKDIR ${ROCKETMQ_HOME}/bin
COPY --from=namesrv /namesrv /bin/namesrv
COPY bin .
# sh is bash too, as in the older Apache images: their health checks use /dev/tcp with either name.
RUN ln -sf "$(command -v bash)" /bin/bash && ln -sf bash /bin/sh
RUN ln -s "$PWD/java" "$PWD/mqadmin" /bin/ && mkdir -p /opt && ln -s "$ROCKETMQ_HOME" /opt/ && \
    for version in $OTHER_VERSIONS; do \
      ln -s "$ROCKETMQ_HOME" "/home/rocketmq/rocketmq-$version" && ln -s "$ROCKETMQ_HOME" "/opt/rocketmq-$version"; \
    done
# Images that start in ROCKETMQ_HOME are run with "sh bin/mqnamesrv".
RUN ln -s . bin
# The user is the one of apache/rocketmq. Some installations choose another one, so every user can create the data directory.
# To keep KV entries when the container is replaced, mount a volume at /home/rocketmq/namesrv.
RUN echo "rocketmq:x:3000:3000::/home/rocketmq:/bin/sh" >>/etc/passwd && echo "rocketmq:x:3000:" >>/etc/group && \
    mkdir /home/rocketmq/logs /home/rocketmq/namesrv && chown 3000:3000 /home/rocketmq /home/rocketmq/logs && \
    chmod 1777 /home/rocketmq/namesrv
# This is only a default, so that the configuration file can override it with dataDir or controllerStorePath.
ENV NAMESRV_DEFAULT_DATA_DIR=/home/rocketmq/namesrv/raft
USER rocketmq
EXPOSE 9876 9875 9874
ENTRYPOINT ["./docker-entrypoint.sh"]
CMD ["nameserver"]
