# The image of one Keyhold node. Build it from the repository root:
#   docker build -f deploy/Dockerfile -t keyhold .
# See docs/operations/deployment.md, and docs/operations/security.md for TLS and authentication.

FROM node:26-trixie-slim AS build
WORKDIR /keyhold
COPY package.json package-lock.json ./
COPY openapi/package.json openapi/
# Without scripts, because `prepare` would build before the sources are here. The native modules come prebuilt.
RUN npm ci --ignore-scripts --no-audit --no-fund
COPY tsconfig.json ./
COPY api api
COPY openapi openapi
COPY src src
COPY deploy/build.mjs deploy/bundle.mjs deploy/testing.cjs deploy/
RUN node deploy/build.mjs server ui references

FROM node:26-trixie-slim AS runtime
WORKDIR /keyhold
COPY package.json package-lock.json ./
COPY openapi/package.json openapi/
RUN npm ci --omit=dev --ignore-scripts --no-audit --no-fund && npm cache clean --force \
  && mkdir -p /var/lib/keyhold && chown node:node /var/lib/keyhold && chmod 700 /var/lib/keyhold
COPY --from=build /keyhold/dist dist
COPY deploy/start.mjs deploy/
# For `kubectl exec` and `docker exec`, which bypass the entry point.
RUN chmod +x dist/bin/keyhold.js && ln -s /keyhold/dist/bin/keyhold.js /usr/local/bin/keyhold
ENV NODE_ENV=production \
    KEYHOLD_DATA_DIR=/var/lib/keyhold \
    KEYHOLD_API_PORT=7001 \
    KEYHOLD_PEER_PORT=7101
USER node
VOLUME /var/lib/keyhold
EXPOSE 7001 7101
HEALTHCHECK --interval=5s --timeout=5s --start-period=20s --retries=3 \
  CMD ["node", "dist/bin/keyhold.js", "healthcheck"]
STOPSIGNAL SIGTERM
# The limit on V8's young generation comes before the container's own NODE_OPTIONS, which therefore win.
ENTRYPOINT ["sh", "-c", "NODE_OPTIONS=\"--max-semi-space-size=16 $NODE_OPTIONS\" exec node dist/bin/keyhold.js \"$@\"", "keyhold"]
CMD ["server"]
