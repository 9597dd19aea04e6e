# The image of a node with further plugins. Its context is a folder with their tarballs: see docs/operating/installing.md.
ARG BASE=coterie
FROM ${BASE} AS base

# The image of a node has no npm.
FROM docker.io/library/node:24-slim AS plugins
COPY --from=base /usr/lib/coterie/node_modules /usr/lib/coterie/node_modules
COPY --from=base /etc/coterie/plugins /etc/coterie/plugins
WORKDIR /etc/coterie/plugins
COPY *.tgz ./
RUN npm install --omit=dev ./*.tgz

# Each is a list of NAME=PACKAGE, separated by blanks: see "Choose and replace" in docs/building/plugins.md.
ARG REPLACE
ARG PROVIDERS
RUN set -ef; choose() { key=$1; shift; for pair; do case $pair in \
      ?*=?*) npm pkg set "coterie.$key[${pair%%=*}]=${pair#*=}" ;; \
      *) echo "$key: $pair is not NAME=PACKAGE" >&2; exit 1 ;; \
    esac; done; }; choose replace $REPLACE; choose providers $PROVIDERS

FROM base
COPY --from=plugins /etc/coterie/plugins /etc/coterie/plugins
