# Stand-ins for the public images, so that the tests need no image registry. images.ts fills the context.
FROM scratch AS pause
COPY catatonit /
ENTRYPOINT ["/catatonit", "-P"]

FROM scratch AS debian
ADD debian.tar /
ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin

FROM debian AS node
COPY node /usr/lib/coterie
COPY npm /usr/local/lib/npm
RUN useradd --create-home --uid 1000 node \
    && ln -s /usr/lib/coterie/bin/node /usr/local/bin/node \
    && ln -s ../lib/npm/bin/npm-cli.js /usr/local/bin/npm \
    && ln -s ../lib/npm/bin/npx-cli.js /usr/local/bin/npx
