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

FROM base
COPY --from=plugins /etc/coterie/plugins /etc/coterie/plugins
